---
stub_id: one
instance_session_id: 0c70b369-14c3-4546-949f-6dad5f99ab8c
last_attempted_action: create
last_action_id: 0330cfe6-e2da-4b01-81cc-aa9f8b98ef04
last_kitchen_run_id: 3fb96ba0-bf02-4ff5-a720-896393b57c96
last_action: create
last_error: null
made_by:
  driver: stub
  suite: disk
  platform: p
banquet_format: 1
