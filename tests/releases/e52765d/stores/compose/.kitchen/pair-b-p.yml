---
docker_host: unix:///var/run/docker.sock
container_name: banquet-pair-p-400130b67923-b
compose_resources:
- banquet-pair-p-400130b67923_data
- banquet-pair-p-400130b67923_default
made_by:
  driver: compose
  suite: b
  platform: p
  cluster: pair-p
container_id: banquet-pair-p-400130b67923-b
compose_lifetime: unknown
service_addresses:
- "172.20.0.3"
hostname: "172.20.0.3"
host_name: 5570d922c19b
address: "172.20.0.3"
instance_session_id: c282da18-2ad5-4bf0-94cc-628f9a2ce8d3
last_attempted_action: converge
last_action_id: f908f758-ff4c-4732-b7fc-c6571f50a85f
last_kitchen_run_id: 9fbdb8f8-6523-48be-8068-6b7781c99bbd
last_action: converge
last_error: null
compose_volumes: []
banquet_format: 1
