---
my_id: a-p-1798789850
address: "127.0.0.1"
host_name: a-p
instance_session_id: 511cb381-d925-46f4-8a4e-20973a2b21a0
last_attempted_action: converge
last_action_id: 8fe822ea-7a74-4d23-878e-eb12d0d73a35
last_kitchen_run_id: 33eafbe4-9da8-4be8-a171-fad72584f943
last_action: converge
last_error: null
made_by:
  driver: dummy
  suite: a
  platform: p
  cluster: pair-p
banquet_format: 1
