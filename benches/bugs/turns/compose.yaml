x-service: &service
  image: banquet/zoo-turns:1
  pull_policy: never
  restart: unless-stopped
  init: true
  dns: 127.0.0.1
  dns_search: .
  dns_opt: ["ndots:1", "timeout:1", "attempts:1"]
  volumes: ["./srv:/srv:ro"]
  environment: {PGSSLMODE: "${TLS:-disable}"}
services:
  web: {<<: *service, command: nginx -c /srv/nginx.conf, ports: ["127.0.0.1:${PORT:-19710}:80"], depends_on: {app: {condition: service_healthy}}}
  app:
    <<: *service
    command: python3 -u /srv/app.py
    healthcheck: {test: [CMD, busybox, wget, -qO-, "http://127.0.0.1:8000/health"], interval: 1s, start_period: 90s}
  worker: {<<: *service, command: python3 -u /srv/worker.py}
  db:
    <<: *service
    user: postgres
    stop_signal: SIGINT
    environment: {PGDATA: /var/lib/postgresql/data}
    volumes: ["./srv:/srv:ro", "data:/var/lib/postgresql/data"]
    command: sh /srv/db.sh
  redis:
    <<: *service
    environment: {}
    volumes: ["queue:/var/lib/redis"]
    command: redis-server --protected-mode no --save "" --appendonly yes --dir /var/lib/redis
volumes: {data: , queue: }
