---
stub_id: one
instance_session_id: 64da3121-7c75-49cc-bc15-121f3cebfe44
last_attempted_action: create
last_action_id: d793b1e2-eac8-4f6c-9662-809cbff0480f
last_kitchen_run_id: 8a9934b0-1bf2-40cc-899b-d22793c48412
last_action: create
last_error: null
made_by:
  driver: stub
  suite: disk
  platform: p
banquet_format: 1
