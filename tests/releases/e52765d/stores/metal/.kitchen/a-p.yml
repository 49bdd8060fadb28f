---
lease: >-
  @PROJECT@/home/.local/state/banquet/leases/metal/52%3a54%3a00%3a77%3a00%3a11.lease
resource_id: r1
hostname: "192.0.2.11"
address: "192.0.2.11"
made_by:
  driver: metal
  suite: a
  platform: p
  cluster: pair-p
ssh_key: @PROJECT@/.kitchen/work/a-p/metal/key
stage: ready
used: true
instance_session_id: faa56eeb-6c7e-4b47-93a4-a176856387ac
last_attempted_action: converge
last_action_id: bc0a68ea-26ca-43e9-bb2f-925a2272203c
last_kitchen_run_id: d58582a0-0771-4774-bd2f-9b4eca12c804
last_action: converge
last_error: null
host_name: a-p
banquet_format: 1
