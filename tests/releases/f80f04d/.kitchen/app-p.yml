---
my_id: app-p-1798304965
address: "127.0.0.1"
host_name: app-p
instance_session_id: 53ce920f-6b7f-4433-b828-0e04f7a30029
last_attempted_action: converge
last_action_id: b05ca78d-51c7-4288-95a4-96d233d07b0f
last_kitchen_run_id: 108368be-a7ca-49c7-9d00-82dc15881f23
last_action: converge
last_error: null
made_by:
  driver: dummy
  suite: app
  platform: p
  cluster: bad-p
