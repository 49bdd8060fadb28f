---
docker_host: unix:///var/run/docker.sock
container_name: banquet-pair-p-10047540c095-a
compose_resources:
- banquet-pair-p-10047540c095_data
- banquet-pair-p-10047540c095_default
- banquet-pair-p-10047540c095_kitchen-private-mounts
made_by:
  driver: compose
  suite: a
  platform: p
  cluster: pair-p
container_id: banquet-pair-p-10047540c095-a
compose_lifetime: unknown
service_addresses:
- "172.19.0.3"
hostname: "172.19.0.3"
host_name: 30a4f7ff7d6f
address: "172.19.0.3"
instance_session_id: bee9aa49-c4f2-4fc1-9bfd-77d377a36866
last_attempted_action: converge
last_action_id: d3bf2f6c-9b4e-49c7-be6f-c16392c5db28
last_kitchen_run_id: b6e9550d-19e0-41f6-8835-7fef24b50d45
last_action: converge
last_error: null
compose_volumes: []
banquet_format: 1
