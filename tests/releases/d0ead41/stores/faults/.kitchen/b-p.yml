---
address: "10.77.0.3"
made_by:
  driver: sandbox
  suite: b
  platform: p
  cluster: pair-p
sandbox_id: cfea7866dd6f921a
sandbox_cluster: pair-p
sandbox_keeper:
  pid: 2676
  start: 655630
  own_users: false
sandbox_keeper_id: 4674c4dedb5fba0e
hostname: "10.77.0.3"
host_name: b-p
sandbox_init:
  pid: 2685
  start: 655639
  own_users: false
instance_session_id: c7598298-0114-47fc-ab67-8c79f9ac6873
last_attempted_action: converge
last_action_id: 922b2f3d-8b68-4853-823e-968d4e1af18f
last_kitchen_run_id: e020f1b4-6c9c-43ba-9a75-a8267967d79f
last_action: converge
last_error: null
packet_holders:
- name: banquet-holder-affac1a75e2070b7
  queue: 47761
  settings: delay10000_jitter2000_duplicate20000_reorder30000_corrupt10000
  is_active: true
  boot_id: 2685 655639
banquet_format: 1
