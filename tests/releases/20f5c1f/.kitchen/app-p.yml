---
my_id: app-p-1798304885
address: "127.0.0.1"
instance_session_id: be924751-4632-4183-80e1-f51c52fc278f
last_attempted_action: converge
last_action_id: 53461e92-f491-43f4-bfc5-346d605c88f2
last_kitchen_run_id: 20a534ab-800c-47bd-b77c-c1d88da4c60e
last_action: converge
last_error: null
