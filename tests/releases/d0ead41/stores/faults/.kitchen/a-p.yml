---
address: "10.77.0.2"
made_by:
  driver: sandbox
  suite: a
  platform: p
  cluster: pair-p
sandbox_id: dcaa1a04bb9df347
sandbox_cluster: pair-p
sandbox_keeper:
  pid: 2676
  start: 655630
  own_users: false
sandbox_keeper_id: 4674c4dedb5fba0e
hostname: "10.77.0.2"
host_name: a-p
sandbox_init:
  pid: 2682
  start: 655638
  own_users: false
instance_session_id: a1eab67f-ea43-45b7-8910-963716dc64e2
last_attempted_action: converge
last_action_id: 5be56303-326e-41e7-a1af-67f17525f896
last_kitchen_run_id: e020f1b4-6c9c-43ba-9a75-a8267967d79f
last_action: converge
last_error: null
banquet_format: 1
