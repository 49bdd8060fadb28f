---
my_id: a-p-1798458875
address: "127.0.0.1"
host_name: a-p
instance_session_id: 0dc0e957-39f0-465c-b898-dbe0f4f61be7
last_attempted_action: verify
last_action_id: 617b3d2f-c7fb-4a5e-96d1-12d2ea5f30ff
last_kitchen_run_id: 90d40599-d462-4bc6-a0b4-517215c9d1b9
last_action: verify
last_error: null
made_by:
  driver: dummy
  suite: a
  platform: p
  cluster: pair-p
banquet_format: 1
