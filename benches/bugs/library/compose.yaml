# web (nginx) -> api -> queue (Redis) and db (PostgreSQL); worker -> queue and db. See README.md.
x-service: &service
  image: banquet/zoo-library:1
  pull_policy: never
  restart: unless-stopped
  init: true # SIGTERM works even before a program has installed its handler
  # The name of a stopped service fails at once, and no question goes to a resolver outside.
  dns: 127.0.0.1
  dns_search: .
  dns_opt: ["ndots:1", "timeout:1", "attempts:1"]

x-check: &check
  interval: 3s
  timeout: 5s
  retries: 5
  start_period: 60s

services:
  web:
    <<: *service
    command: nginx -c /srv/web/nginx.conf
    ports: ["127.0.0.1:${PORT:-18690}:80"]
    volumes: ["./web:/srv/web:ro"]
    depends_on: [api]

  api:
    <<: *service
    command: ruby -I /srv/lib /srv/api/server.rb
    user: www-data
    volumes: ["./api:/srv/api:ro", "./lib:/srv/lib:ro"]
    healthcheck: {<<: *check, test: "busybox wget -Y off -qO- http://127.0.0.1:8000/health"}
    depends_on: [db, queue]

  worker:
    <<: *service
    command: ruby -I /srv/lib /srv/worker/main.rb
    user: www-data
    volumes: ["./worker:/srv/worker:ro", "./lib:/srv/lib:ro"]
    depends_on: [db, queue]

  queue:
    <<: *service
    command: redis-server --protected-mode no --dir /var/lib/redis --save "" --appendonly yes --appendfsync always --tcp-keepalive 3
    user: redis
    volumes: ["requests:/var/lib/redis"]
    healthcheck: {<<: *check, test: "redis-cli ping | grep -q PONG"}

  db:
    <<: *service
    command: sh /srv/db/start.sh
    user: postgres
    stop_signal: SIGINT # the shutdown that does not wait for clients
    environment: {PGDATA: /var/lib/postgresql/data/cluster}
    volumes: ["./db:/srv/db:ro", "data:/var/lib/postgresql/data"]
    healthcheck: {<<: *check, test: "pg_isready -h 127.0.0.1"}

volumes:
  data:
  requests:
