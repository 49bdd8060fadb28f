---
my_id: cache-p-1798789832
address: "127.0.0.1"
host_name: cache-p
instance_session_id: 913a65a6-a8cb-49e4-b29a-c124bcb49b0e
last_attempted_action: converge
last_action_id: 13971897-04a7-45ec-907b-65511af6390a
last_kitchen_run_id: 51bdce54-86e3-4158-9003-5700e235be40
last_action: converge
last_error: null
made_by:
  driver: dummy
  suite: cache
  platform: p
  cluster: bad-p
banquet_format: 1
