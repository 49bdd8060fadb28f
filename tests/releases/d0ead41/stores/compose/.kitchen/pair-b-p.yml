---
docker_host: unix:///var/run/docker.sock
container_name: banquet-pair-p-10047540c095-b
compose_resources:
- banquet-pair-p-10047540c095_data
- banquet-pair-p-10047540c095_default
- banquet-pair-p-10047540c095_kitchen-private-mounts
made_by:
  driver: compose
  suite: b
  platform: p
  cluster: pair-p
container_id: banquet-pair-p-10047540c095-b
compose_lifetime: unknown
service_addresses:
- "172.19.0.2"
hostname: "172.19.0.2"
host_name: 8ee06200ba53
address: "172.19.0.2"
instance_session_id: 0d4e3551-087c-4dbf-a358-a579900eb3f2
last_attempted_action: converge
last_action_id: d588255d-a01b-45aa-a3e4-2170b008123e
last_kitchen_run_id: b6e9550d-19e0-41f6-8835-7fef24b50d45
last_action: converge
last_error: null
compose_volumes: []
banquet_format: 1
