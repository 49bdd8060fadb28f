---
my_id: cache-p-1798304965
address: "127.0.0.1"
host_name: cache-p
instance_session_id: 8c1cd80a-353f-4ce8-9fc5-794e9cc25ff3
last_attempted_action: converge
last_action_id: 8f39b9a7-f77b-488c-b5cc-50c877dccc50
last_kitchen_run_id: 108368be-a7ca-49c7-9d00-82dc15881f23
last_action: converge
last_error: null
made_by:
  driver: dummy
  suite: cache
  platform: p
  cluster: bad-p
