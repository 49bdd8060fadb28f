---
lease: @PROJECT@/home/.local/state/banquet/leases/one.lease
hostname: one
instance_session_id: e8edf88f-b56b-4c9a-9364-99ea3e8dc162
last_attempted_action: converge
last_action_id: 1a4f7c9e-78fe-4ba7-8c08-bd107973792d
last_kitchen_run_id: 7c8c3431-adf2-4ad8-bc6c-223dd1940be7
last_action: converge
last_error: null
made_by:
  driver: proxy
  suite: a
  platform: p
  cluster: pair-p
banquet_format: 1
