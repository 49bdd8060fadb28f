---
my_id: b-p-1798458865
address: "127.0.0.1"
host_name: b-p
instance_session_id: 67dfd2f2-e640-486e-9db4-d0843e3620eb
last_attempted_action: converge
last_action_id: 7fda3a37-db93-4ed6-b281-e3edea018a41
last_kitchen_run_id: 18ac224d-8201-47ba-a2bc-927d4e051096
last_action: converge
last_error: null
made_by:
  driver: dummy
  suite: b
  platform: p
  cluster: pair-p
banquet_format: 1
