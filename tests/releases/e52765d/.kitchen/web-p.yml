---
my_id: web-p-1798458861
address: "127.0.0.1"
host_name: web-p
instance_session_id: 3e6b008a-7b6a-4bb6-893b-5f5895c261f8
last_attempted_action: verify
last_action_id: f5024a51-8906-4f98-bd65-a786d87574e9
last_kitchen_run_id: 5df1fa5c-6c23-4e57-b50e-d5cb0afd1970
last_action: verify
last_error: null
made_by:
  driver: dummy
  suite: web
  platform: p
  cluster: good-p
banquet_format: 1
