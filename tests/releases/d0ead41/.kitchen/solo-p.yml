---
my_id: solo-p-1798793288
address: "127.0.0.1"
instance_session_id: 4507a010-1262-4490-b899-15ffb4e1a612
last_attempted_action: verify
last_action_id: 9e4c8913-65f6-4cc3-b1e4-cbeb3fa6e9db
last_kitchen_run_id: 9bf57d3f-2c10-4436-bbed-71056b386a69
last_action: setup
last_error: "1 of 1 tests failed: is broken: it answers 500"
made_by:
  driver: dummy
  suite: solo
  platform: p
banquet_format: 1
