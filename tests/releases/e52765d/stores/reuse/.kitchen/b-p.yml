---
my_id: b-p-1798458875
address: "127.0.0.1"
host_name: b-p
instance_session_id: 47c73b5f-ce3e-4de6-bac3-d42438ec0fd4
last_attempted_action: converge
last_action_id: 47c00622-7a28-4ff1-a0c7-d3702e65814d
last_kitchen_run_id: 90d40599-d462-4bc6-a0b4-517215c9d1b9
last_action: converge
last_error: null
made_by:
  driver: dummy
  suite: b
  platform: p
  cluster: pair-p
banquet_format: 1
