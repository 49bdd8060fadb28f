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
instance_session_id: 4b93ecde-61f7-48ca-91cb-348b7eafa94a
last_attempted_action: converge
last_action_id: 58ebf15c-82d6-4bed-b99e-fcd7973f6d0f
last_kitchen_run_id: e75542cc-81ac-41f3-aa91-88f198b69d5a
last_action: converge
last_error: null
host_name: a-p
banquet_format: 1
