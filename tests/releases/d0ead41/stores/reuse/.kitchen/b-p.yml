---
my_id: b-p-1798789887
address: "127.0.0.1"
host_name: b-p
instance_session_id: 8a85984b-4fa2-4307-98f3-c340a9cbdb05
last_attempted_action: converge
last_action_id: 1c3fa862-7eff-487e-8e8e-ddfd986f1643
last_kitchen_run_id: 32eb022f-59ff-4e81-96e4-a4c2c6276646
last_action: converge
last_error: null
made_by:
  driver: dummy
  suite: b
  platform: p
  cluster: pair-p
banquet_format: 1
