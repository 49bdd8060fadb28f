---
my_id: b-p-1798458876
address: "127.0.0.1"
host_name: b-p
instance_session_id: fe63d664-56da-4264-aad9-68b00df205b1
last_attempted_action: setup
last_action_id: 051eb5a2-8465-4ed7-bcaf-7266d1c5edaa
last_kitchen_run_id: 71460d96-1ccc-4c97-aec4-acf95572544f
last_action: setup
last_error: null
made_by:
  driver: dummy
  suite: b
  platform: p
  cluster: pair-p
banquet_format: 1
