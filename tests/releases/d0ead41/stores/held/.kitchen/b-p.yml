---
my_id: b-p-1798789850
address: "127.0.0.1"
host_name: b-p
instance_session_id: 8f2e9168-c9e6-4759-94e9-f5abbcf302d5
last_attempted_action: converge
last_action_id: 359fbbbc-e529-4892-a0af-4f4377f0e56a
last_kitchen_run_id: 33eafbe4-9da8-4be8-a171-fad72584f943
last_action: converge
last_error: null
made_by:
  driver: dummy
  suite: b
  platform: p
  cluster: pair-p
banquet_format: 1
