---
lease: @PROJECT@/home/.local/state/banquet/leases/two.lease
hostname: two
instance_session_id: bf8af7d0-3c73-4890-a815-b2e6f76706f0
last_attempted_action: converge
last_action_id: f052f041-fa2e-4568-a342-a16f0b57ea33
last_kitchen_run_id: 7a87f9c9-0eb2-4297-aade-180f14a9994a
last_action: converge
last_error: null
made_by:
  driver: proxy
  suite: b
  platform: p
  cluster: pair-p
banquet_format: 1
