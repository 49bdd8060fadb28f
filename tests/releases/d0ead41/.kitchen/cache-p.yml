---
my_id: cache-p-1798793288
address: "127.0.0.1"
host_name: cache-p
instance_session_id: aa618575-e314-4314-9500-23981c33c1d7
last_attempted_action: converge
last_action_id: 0cc55391-0df3-4dff-8da6-a2d95a3be01d
last_kitchen_run_id: d0c2381a-cda2-4ce4-8757-02b0ef4c3119
last_action: converge
last_error: null
made_by:
  driver: dummy
  suite: cache
  platform: p
  cluster: bad-p
banquet_format: 1
