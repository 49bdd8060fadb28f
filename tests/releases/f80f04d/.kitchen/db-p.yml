---
my_id: db-p-1798304965
address: "127.0.0.1"
host_name: db-p
instance_session_id: 6c23dc7d-dfbe-48ee-87c6-4f29a12dd256
last_attempted_action: converge
last_action_id: b0ff4a37-e8ca-454e-94fe-d659e6b4b8bf
last_kitchen_run_id: 39ac559e-17bb-45d8-bf9a-eff1c120c27e
last_action: converge
last_error: null
made_by:
  driver: dummy
  suite: db
  platform: p
  cluster: good-p
