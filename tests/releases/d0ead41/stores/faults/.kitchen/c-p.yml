---
address: "10.77.0.4"
made_by:
  driver: sandbox
  suite: c
  platform: p
  cluster: pair-p
sandbox_id: a07d2d1bf96e1fbd
sandbox_cluster: pair-p
sandbox_keeper:
  pid: 2676
  start: 655630
  own_users: false
sandbox_keeper_id: 4674c4dedb5fba0e
hostname: "10.77.0.4"
host_name: c-p
sandbox_init:
  pid: 2687
  start: 655639
  own_users: false
instance_session_id: bad815e2-93c4-44a8-ae2f-3bd3fb16a152
last_attempted_action: converge
last_action_id: db172c51-0d32-4385-9c5f-a894514c9516
last_kitchen_run_id: e020f1b4-6c9c-43ba-9a75-a8267967d79f
last_action: converge
last_error: null
sandbox_unplugged: true
banquet_format: 1
