---
my_id: app-p-1798789832
address: "127.0.0.1"
host_name: app-p
instance_session_id: ddf0ffe9-7278-4f4e-84f8-4977c33fe92b
last_attempted_action: converge
last_action_id: 9dcb0483-fd43-4fac-8e5a-66c32a3f21c0
last_kitchen_run_id: 51bdce54-86e3-4158-9003-5700e235be40
last_action: converge
last_error: null
made_by:
  driver: dummy
  suite: app
  platform: p
  cluster: bad-p
banquet_format: 1
