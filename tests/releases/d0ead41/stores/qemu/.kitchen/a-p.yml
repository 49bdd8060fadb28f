---
qemu_directory: @PROJECT@/home/.local/state/banquet/qemu/b328baf78976/c56a296193
address: "10.78.0.10"
made_by:
  driver: qemu
  suite: a
  platform: p
  cluster: pair-p
host_name: a-p
hostname: "127.0.0.1"
port: 46179
username: root
ssh_key: @PROJECT@/home/.local/state/banquet/qemu/b328baf78976/c56a296193/key
ssh_config_file: none
connection_timeout: 60
instance_session_id: b918d774-0b82-4803-88d4-47ca0f40b5c8
last_attempted_action: converge
last_action_id: bd5a5fa8-3b49-45ae-9352-28e59f4b90f5
last_kitchen_run_id: c791b9a3-a752-44d3-9ae9-f72173b87f56
last_action: converge
last_error: null
banquet_format: 1
