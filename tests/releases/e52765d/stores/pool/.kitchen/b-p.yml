---
lease: @PROJECT@/home/.local/state/banquet/leases/two.lease
hostname: two
instance_session_id: ef93de61-84b0-4f7a-85d5-8cca1da21f1d
last_attempted_action: converge
last_action_id: 9a4f0429-ba13-4872-8787-389ca23b8dd7
last_kitchen_run_id: 7c8c3431-adf2-4ad8-bc6c-223dd1940be7
last_action: converge
last_error: null
made_by:
  driver: proxy
  suite: b
  platform: p
  cluster: pair-p
banquet_format: 1
