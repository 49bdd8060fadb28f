---
my_id: web-p-1798304965
address: "127.0.0.1"
host_name: web-p
instance_session_id: 7b15df10-d90d-452a-a3ab-e469079c68d0
last_attempted_action: verify
last_action_id: d8308014-6a2e-491e-b870-92f204b08cac
last_kitchen_run_id: 39ac559e-17bb-45d8-bf9a-eff1c120c27e
last_action: verify
last_error: null
made_by:
  driver: dummy
  suite: web
  platform: p
  cluster: good-p
