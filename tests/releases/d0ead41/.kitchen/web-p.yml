---
my_id: web-p-1798793287
address: "127.0.0.1"
host_name: web-p
instance_session_id: ec339eb8-dcd3-4302-b3f7-715207d0be14
last_attempted_action: verify
last_action_id: 0e66ab91-6a05-454d-878f-8a1a0803cecd
last_kitchen_run_id: 2b80322a-5039-4f85-941e-a846792fec03
last_action: verify
last_error: null
made_by:
  driver: dummy
  suite: web
  platform: p
  cluster: good-p
banquet_format: 1
