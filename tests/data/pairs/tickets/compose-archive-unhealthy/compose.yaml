x-chat: &chat
  image: banquet/busybox:1
  pull_policy: never
  command: [sh, /app/chat.sh]
  volumes: ["./data:/app:ro"]
  healthcheck:
    test: [CMD, wget, -qO-, "http://127.0.0.1:8080/health"]
    interval: 1s
    timeout: 3s
    retries: 3
services:
  room:
    <<: *chat
    environment: {BUG: "${BUG:-none}"}
  gateway:
    <<: *chat
    environment: {BUG: "${BUG:-none}", PEERS: room}
  archive:
    <<: *chat
    environment: {BUG: "${BUG:-none}", FOLLOW: room}
networks:
  default: {internal: true}
