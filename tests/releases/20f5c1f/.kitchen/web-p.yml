---
my_id: web-p-1798304885
address: "127.0.0.1"
instance_session_id: 3fb183b9-af70-4595-816f-c9704de542b2
last_attempted_action: verify
last_action_id: 477fdfaf-258f-4788-a904-73c94f8e3cb1
last_kitchen_run_id: ed7f6b06-3d9f-4431-be4c-25788ec5b02b
last_action: verify
last_error: null
