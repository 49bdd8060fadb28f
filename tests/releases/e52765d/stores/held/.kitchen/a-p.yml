---
my_id: a-p-1798458865
address: "127.0.0.1"
host_name: a-p
instance_session_id: 0bc175d8-44bb-43e8-8631-21cfea8b9ff6
last_attempted_action: converge
last_action_id: 27be6124-68e2-4700-99eb-1b61c6c78c9f
last_kitchen_run_id: 18ac224d-8201-47ba-a2bc-927d4e051096
last_action: converge
last_error: null
made_by:
  driver: dummy
  suite: a
  platform: p
  cluster: pair-p
banquet_format: 1
