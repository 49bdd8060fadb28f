---
stub_id: one
instance_session_id: 5b8e7a26-ce98-4fd0-8d6c-73391c49c0e6
last_attempted_action: create
last_action_id: 56733350-f3fa-4884-bee4-9a544bd9a58d
last_kitchen_run_id: c74c3a3a-6628-4290-a7e7-09ed7e162865
last_action: create
last_error: null
