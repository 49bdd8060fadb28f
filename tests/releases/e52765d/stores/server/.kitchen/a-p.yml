---
my_id: a-p-1798458876
address: "127.0.0.1"
host_name: a-p
instance_session_id: 38b4f61e-1769-4270-8ce1-ddb5970db745
last_attempted_action: setup
last_action_id: 6e28c20b-e16d-4bc5-ac95-40dedf1735b6
last_kitchen_run_id: 71460d96-1ccc-4c97-aec4-acf95572544f
last_action: setup
last_error: null
made_by:
  driver: dummy
  suite: a
  platform: p
  cluster: pair-p
banquet_format: 1
