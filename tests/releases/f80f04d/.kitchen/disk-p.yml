---
stub_id: one
instance_session_id: a03f3ef3-a932-4aa2-a073-1f10d42aeec2
last_attempted_action: create
last_action_id: 049d76bc-9af9-4e85-89ef-f14ab928020e
last_kitchen_run_id: 5c7039eb-3a33-4894-9489-8b91add169a4
last_action: create
last_error: null
made_by:
  driver: stub
  suite: disk
  platform: p
