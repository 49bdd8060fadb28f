---
my_id: a-p-1798789887
address: "127.0.0.1"
host_name: a-p
instance_session_id: 65d6e181-97ff-4d44-9d7b-463d4c5949e7
last_attempted_action: verify
last_action_id: f3f18b97-03f5-4fd7-8970-121d52e7d666
last_kitchen_run_id: 32eb022f-59ff-4e81-96e4-a4c2c6276646
last_action: verify
last_error: null
made_by:
  driver: dummy
  suite: a
  platform: p
  cluster: pair-p
banquet_format: 1
