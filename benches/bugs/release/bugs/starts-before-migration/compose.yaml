# web (nginx) -> two replicas of app -> db (PostgreSQL) and redis (cache and queue) <- worker
x-service: &service
  image: banquet/zoo-release:1
  pull_policy: never
  restart: unless-stopped
  # The name of a stopped service fails at once, and no question goes to a resolver outside.
  dns: 127.0.0.1
  dns_search: .
  dns_opt: ["ndots:1", "timeout:1", "attempts:1"]

x-check: &check
  interval: 2s
  timeout: 10s
  retries: 5
  start_period: 60s

services:
  web:
    <<: *service
    command: nginx -c /srv/web/nginx.conf
    stop_signal: SIGQUIT
    ports: ["127.0.0.1:${PORT:-19701}:80"]
    volumes: ["./web:/srv/web:ro"]

  app:
    <<: *service
    command: python3 -u /srv/app/server.py
    deploy: {replicas: 2}
    volumes: ["./app:/srv/app:ro"]
    healthcheck: {<<: *check, test: [CMD, busybox, wget, -qO-, "http://127.0.0.1:8000/health"]}
    depends_on:
      redis: {condition: service_started}
      db: {condition: service_started}

  worker:
    <<: *service
    command: python3 -u /srv/app/worker.py
    volumes: ["./app:/srv/app:ro"]
    depends_on:
      redis: {condition: service_started}
      migrate: {condition: service_completed_successfully}

  migrate:
    <<: *service
    command: python3 -u /srv/app/migrate.py
    restart: "no"
    volumes: ["./app:/srv/app:ro"]
    depends_on: [db]

  db:
    <<: *service
    command: sh /srv/db/start.sh
    user: postgres
    stop_signal: SIGINT
    environment: {PGDATA: /var/lib/postgresql/data}
    volumes: ["./db:/srv/db:ro", "data:/var/lib/postgresql/data"]

  redis:
    <<: *service
    command: redis-server --protected-mode no --save "" --appendonly yes --dir /var/lib/redis
    user: redis
    volumes: ["queue:/var/lib/redis"]

volumes:
  data:
  queue:
