---
my_id: cache-p-1798458861
address: "127.0.0.1"
host_name: cache-p
instance_session_id: c4304e8d-038b-424f-82e6-f492c2027935
last_attempted_action: converge
last_action_id: c969c7c9-2555-4b8b-801a-5c5496e4d923
last_kitchen_run_id: f22c0a6e-f391-4c53-94b2-3a6d95daf6d1
last_action: converge
last_error: null
made_by:
  driver: dummy
  suite: cache
  platform: p
  cluster: bad-p
banquet_format: 1
