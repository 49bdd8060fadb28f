---
my_id: app-p-1798458861
address: "127.0.0.1"
host_name: app-p
instance_session_id: bc31d0e0-57ea-46b6-8a93-b904ac8d51d0
last_attempted_action: converge
last_action_id: d357280b-0165-4b37-a215-f20766a444ad
last_kitchen_run_id: f22c0a6e-f391-4c53-94b2-3a6d95daf6d1
last_action: converge
last_error: null
made_by:
  driver: dummy
  suite: app
  platform: p
  cluster: bad-p
banquet_format: 1
