---
qemu_directory: @PROJECT@/home/.local/state/banquet/qemu/b328baf78976/4a63c22fb0
address: "10.78.0.11"
made_by:
  driver: qemu
  suite: b
  platform: p
  cluster: pair-p
host_name: b-p
hostname: "127.0.0.1"
port: 45681
username: root
ssh_key: @PROJECT@/home/.local/state/banquet/qemu/b328baf78976/4a63c22fb0/key
ssh_config_file: none
connection_timeout: 60
instance_session_id: a82b553e-c512-4bd3-8303-9847c0c80398
last_attempted_action: converge
last_action_id: de1e8132-9eb8-4be2-a1c6-95ef0ee8302e
last_kitchen_run_id: c791b9a3-a752-44d3-9ae9-f72173b87f56
last_action: converge
last_error: null
banquet_format: 1
