---
my_id: a-p-1798789888
address: "127.0.0.1"
host_name: a-p
instance_session_id: 1961a40c-e7e7-42d2-8828-288965e3d501
last_attempted_action: setup
last_action_id: 9c535b19-da1b-4b1c-a1c8-46596682f034
last_kitchen_run_id: 490195ee-2605-4b40-986b-def4aefa82b7
last_action: setup
last_error: null
made_by:
  driver: dummy
  suite: a
  platform: p
  cluster: pair-p
banquet_format: 1
