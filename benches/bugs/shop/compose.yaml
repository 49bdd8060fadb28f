# web (nginx) -> two replicas of app -> db (PostgreSQL) and redis. See README.md.
x-service: &service
  image: banquet/zoo-shop:1
  pull_policy: never
  restart: unless-stopped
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
    stop_signal: SIGQUIT
    ports: ["127.0.0.1:${PORT:-18081}:80"]
    volumes: ["./web:/srv/web:ro"]
    healthcheck: {<<: *check, test: "curl -fsS http://127.0.0.1/health"}
    depends_on:
      app: {condition: service_healthy}

  app:
    <<: *service
    command: sh /srv/app/start.sh
    deploy: {replicas: 2}
    volumes: ["./app:/srv/app:ro"]
    healthcheck: {<<: *check, test: "curl -fsS http://127.0.0.1:8000/health"}
    depends_on:
      db: {condition: service_healthy}
      redis: {condition: service_healthy}
      migrate: {condition: service_completed_successfully}

  migrate:
    <<: *service
    command: python3 -u /srv/app/migrate.py
    restart: "no"
    volumes: ["./app:/srv/app:ro"]
    depends_on:
      db: {condition: service_healthy}

  db:
    <<: *service
    command: sh /srv/db/start.sh
    user: postgres
    stop_signal: SIGINT
    environment: {PGDATA: /var/lib/postgresql/data}
    volumes: ["./db:/srv/db:ro", "data:/var/lib/postgresql/data"]
    healthcheck: {<<: *check, test: "pg_isready -h 127.0.0.1"}

  redis: # carries only notifications, so it needs no volume
    <<: *service
    command: redis-server --protected-mode no --save ""
    user: redis
    healthcheck: {<<: *check, test: "redis-cli ping"}

volumes:
  data:
