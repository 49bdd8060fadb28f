---
my_id: db-p-1798304885
address: "127.0.0.1"
instance_session_id: e13192cc-6531-4338-bedd-72b2fddd4457
last_attempted_action: converge
last_action_id: f4b450d4-91c2-477a-99e9-bed7edd577cf
last_kitchen_run_id: ed7f6b06-3d9f-4431-be4c-25788ec5b02b
last_action: converge
last_error: null
