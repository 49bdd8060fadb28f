---
stub_id: one
instance_session_id: f9e54ffe-4c3a-4fd1-896f-ad63cd82df75
last_attempted_action: create
last_action_id: 17ec7634-d938-4a0b-9280-9e247895be5a
last_kitchen_run_id: 3efb0e89-1eff-4e99-80e0-ec55c6fd63e9
last_action: create
last_error: null
made_by:
  driver: stub
  suite: disk
  platform: p
banquet_format: 1
