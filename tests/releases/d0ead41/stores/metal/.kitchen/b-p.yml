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
instance_session_id: 9a9b4c68-286f-4806-b328-e97b9d2f6aa1
last_attempted_action: converge
last_action_id: 5c2464a9-c1ca-4dc0-a664-78143241446c
last_kitchen_run_id: e75542cc-81ac-41f3-aa91-88f198b69d5a
last_action: converge
last_error: null
host_name: b-p
banquet_format: 1
