---
lease: @PROJECT@/home/.local/state/banquet/leases/one.lease
hostname: one
instance_session_id: 93cb7164-f758-48a6-9fdc-0497f6c86ae7
last_attempted_action: converge
last_action_id: 6cbcd43b-8ee5-445e-bf90-b76e884524ae
last_kitchen_run_id: 7a87f9c9-0eb2-4297-aade-180f14a9994a
last_action: converge
last_error: null
made_by:
  driver: proxy
  suite: a
  platform: p
  cluster: pair-p
banquet_format: 1
