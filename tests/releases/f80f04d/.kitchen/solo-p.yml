---
my_id: solo-p-1798304965
address: "127.0.0.1"
instance_session_id: f1b6ee52-ecd9-4aec-b63c-aa60281372ad
last_attempted_action: verify
last_action_id: 3412a387-d0b2-44b9-b330-9ce49d26ef0c
last_kitchen_run_id: d0c286cb-80f2-43aa-93f3-79501d9052cb
last_action: setup
last_error: "1 of 1 tests failed: is broken: it answers 500"
made_by:
  driver: dummy
  suite: solo
  platform: p
