---
my_id: db-p-1798458861
address: "127.0.0.1"
host_name: db-p
instance_session_id: cc056769-7da2-4dd5-8f20-8752283f13f7
last_attempted_action: converge
last_action_id: c2b4e3b8-f2b4-483d-9d8a-128aa5d136e3
last_kitchen_run_id: 5df1fa5c-6c23-4e57-b50e-d5cb0afd1970
last_action: converge
last_error: null
made_by:
  driver: dummy
  suite: db
  platform: p
  cluster: good-p
banquet_format: 1
