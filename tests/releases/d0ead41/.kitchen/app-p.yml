---
my_id: app-p-1798793288
address: "127.0.0.1"
host_name: app-p
instance_session_id: 3e207a0f-bafb-421f-b25f-faaf5dd21a0a
last_attempted_action: converge
last_action_id: f9e418f3-556f-4fd2-bec2-cedbbd2eee83
last_kitchen_run_id: d0c2381a-cda2-4ce4-8757-02b0ef4c3119
last_action: converge
last_error: null
made_by:
  driver: dummy
  suite: app
  platform: p
  cluster: bad-p
banquet_format: 1
