---
my_id: db-p-1798793287
address: "127.0.0.1"
host_name: db-p
instance_session_id: fe569f82-029d-437b-b38d-e4f6c01db881
last_attempted_action: converge
last_action_id: b4b1be53-3a4b-4b2d-b728-a2eed53b8f05
last_kitchen_run_id: 2b80322a-5039-4f85-941e-a846792fec03
last_action: converge
last_error: null
made_by:
  driver: dummy
  suite: db
  platform: p
  cluster: good-p
banquet_format: 1
