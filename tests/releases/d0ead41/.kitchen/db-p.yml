---
my_id: db-p-1798789832
address: "127.0.0.1"
host_name: db-p
instance_session_id: cbb03665-082b-4494-b7a4-e013aeeb8191
last_attempted_action: converge
last_action_id: 08149026-5e41-4a41-8147-60a12c77e4b3
last_kitchen_run_id: 69df7672-262a-4ec2-a7f5-ecad831f9140
last_action: converge
last_error: null
made_by:
  driver: dummy
  suite: db
  platform: p
  cluster: good-p
banquet_format: 1
