---
my_id: solo-p-1798458862
address: "127.0.0.1"
instance_session_id: 54020068-35bf-4cfc-be2b-97309d469852
last_attempted_action: verify
last_action_id: 79c56dc7-6d17-4a5d-9efb-35669e1e5fdc
last_kitchen_run_id: 82a7498c-e03c-43c1-9dc8-4dab02ec9f94
last_action: setup
last_error: "1 of 1 tests failed: is broken: it answers 500"
made_by:
  driver: dummy
  suite: solo
  platform: p
banquet_format: 1
