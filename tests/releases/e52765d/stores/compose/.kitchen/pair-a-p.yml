---
docker_host: unix:///var/run/docker.sock
container_name: banquet-pair-p-400130b67923-a
compose_resources:
- banquet-pair-p-400130b67923_data
- banquet-pair-p-400130b67923_default
made_by:
  driver: compose
  suite: a
  platform: p
  cluster: pair-p
container_id: banquet-pair-p-400130b67923-a
compose_lifetime: unknown
service_addresses:
- "172.20.0.2"
hostname: "172.20.0.2"
host_name: 73d78a517405
address: "172.20.0.2"
instance_session_id: 861e433e-fa20-4b9e-af8c-e644e4e96816
last_attempted_action: converge
last_action_id: 77b92f04-3fac-4d07-bb92-d499e594d5cf
last_kitchen_run_id: 9fbdb8f8-6523-48be-8068-6b7781c99bbd
last_action: converge
last_error: null
compose_volumes: []
banquet_format: 1
