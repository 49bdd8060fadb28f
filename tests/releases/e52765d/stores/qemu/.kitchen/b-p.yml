---
qemu_directory: @PROJECT@/home/.local/state/banquet/qemu/7adb3d0dbad1/4a63c22fb0
address: "10.78.0.11"
made_by:
  driver: qemu
  suite: b
  platform: p
  cluster: pair-p
host_name: b-p
hostname: "127.0.0.1"
port: 37797
username: root
ssh_key: @PROJECT@/home/.local/state/banquet/qemu/7adb3d0dbad1/4a63c22fb0/key
ssh_config_file: none
connection_timeout: 60
instance_session_id: ed4546a5-78d2-4aa6-ac90-f7d19efca7b5
last_attempted_action: converge
last_action_id: 461d8f36-3145-460e-a8c0-82ad7186a450
last_kitchen_run_id: 6c3036b7-cb37-4a20-951d-6bc1f62df1ac
last_action: converge
last_error: null
banquet_format: 1
