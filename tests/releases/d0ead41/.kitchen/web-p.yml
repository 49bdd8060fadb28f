---
my_id: web-p-1798789832
address: "127.0.0.1"
host_name: web-p
instance_session_id: 32664cc7-46f3-435b-aa9e-912ddbf905ab
last_attempted_action: verify
last_action_id: 97935e80-2e74-4641-b6c5-bc6c908a6381
last_kitchen_run_id: 69df7672-262a-4ec2-a7f5-ecad831f9140
last_action: verify
last_error: null
made_by:
  driver: dummy
  suite: web
  platform: p
  cluster: good-p
banquet_format: 1
