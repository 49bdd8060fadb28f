---
hostname: localhost
instance_session_id: 5bb041da-d633-4c98-a444-98c2528329a7
last_attempted_action: verify
last_action_id: 1ce0152e-c658-4082-a4b1-5a5067095c4a
last_kitchen_run_id: 88704d8c-3040-4c9d-a7cc-3df22b704b8a
last_action: verify
last_error:
