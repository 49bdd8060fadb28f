---
my_id: solo-p-1798789833
address: "127.0.0.1"
instance_session_id: 7d3a192e-43b1-45af-843c-5f7379fc0b02
last_attempted_action: verify
last_action_id: 6493dcb7-3c03-416a-9014-cfac61eebc2b
last_kitchen_run_id: 45dc1243-be84-48e5-9d65-48ff3a6da516
last_action: setup
last_error: "1 of 1 tests failed: is broken: it answers 500"
made_by:
  driver: dummy
  suite: solo
  platform: p
banquet_format: 1
