---
my_id: b-p-1798789888
address: "127.0.0.1"
host_name: b-p
instance_session_id: 51874e08-d6a1-44d6-a2da-648b935ae298
last_attempted_action: setup
last_action_id: 741ee0db-d31b-40ed-af25-0a99f4362f7d
last_kitchen_run_id: 490195ee-2605-4b40-986b-def4aefa82b7
last_action: setup
last_error: null
made_by:
  driver: dummy
  suite: b
  platform: p
  cluster: pair-p
banquet_format: 1
