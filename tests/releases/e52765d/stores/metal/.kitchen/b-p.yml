---
lease: >-
  @PROJECT@/home/.local/state/banquet/leases/metal/52%3a54%3a00%3a77%3a00%3a12.lease
resource_id: r2
hostname: "192.0.2.12"
address: "192.0.2.12"
made_by:
  driver: metal
  suite: b
  platform: p
  cluster: pair-p
ssh_key: @PROJECT@/.kitchen/work/b-p/metal/key
stage: ready
used: true
instance_session_id: 202a0326-7260-465f-91f4-07180906b6d0
last_attempted_action: converge
last_action_id: a4d86ffc-0e19-4619-8644-740899acb25f
last_kitchen_run_id: d58582a0-0771-4774-bd2f-9b4eca12c804
last_action: converge
last_error: null
host_name: b-p
banquet_format: 1
