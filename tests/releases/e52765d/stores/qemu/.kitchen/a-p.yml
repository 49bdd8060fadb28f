---
qemu_directory: @PROJECT@/home/.local/state/banquet/qemu/7adb3d0dbad1/c56a296193
address: "10.78.0.10"
made_by:
  driver: qemu
  suite: a
  platform: p
  cluster: pair-p
host_name: a-p
hostname: "127.0.0.1"
port: 39053
username: root
ssh_key: @PROJECT@/home/.local/state/banquet/qemu/7adb3d0dbad1/c56a296193/key
ssh_config_file: none
connection_timeout: 60
instance_session_id: 2de18f43-3636-467e-963a-451857af8d61
last_attempted_action: converge
last_action_id: 2a05647a-de4b-45f4-9528-8e7658c4ad06
last_kitchen_run_id: 6c3036b7-cb37-4a20-951d-6bc1f62df1ac
last_action: converge
last_error: null
banquet_format: 1
