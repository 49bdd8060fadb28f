# web (nginx) -> api -> db (PostgreSQL) and redis; worker -> db and payments. See README.md.
x-service: &service
  image: banquet/zoo-tickets:1
  pull_policy: never
  restart: unless-stopped
  init: true # SIGTERM works even before a program has installed its handler
  # The name of a stopped service fails at once, and no question goes to a resolver outside.
  dns: 127.0.0.1
  dns_search: .
  dns_opt: ["ndots:1", "timeout:1", "attempts:1"]

x-check: &check
  interval: 5s
  timeout: 5s
  retries: 5
  start_period: 60s

services:
  web:
    <<: *service
    command: nginx -c /srv/web/nginx.conf
    ports: ["127.0.0.1:${PORT:-19730}:80"]
    volumes: ["./web:/srv/web:ro"]
    depends_on: [api, payments]

  api:
    <<: *service
    command: python3 -u /srv/app/api.py
    volumes: ["./app:/srv/app:ro"]
    healthcheck: {<<: *check, test: "busybox wget -Y off -qO- http://127.0.0.1:8000/health"}
    depends_on:
      db: {condition: service_healthy}
      redis: {condition: service_started}

  worker:
    <<: *service
    command: python3 -u /srv/app/worker.py
    volumes: ["./app:/srv/app:ro"]
    depends_on:
      db: {condition: service_healthy}
      payments: {condition: service_started}

  payments:
    <<: *service
    command: python3 -u /srv/app/payments.py
    volumes: ["./app:/srv/app:ro", "ledger:/var/lib/payments"]
    healthcheck: {<<: *check, test: "busybox wget -Y off -qO- http://127.0.0.1:8001/health"}

  db:
    <<: *service
    command: sh /srv/db/start.sh
    user: postgres
    environment: {PGDATA: /var/lib/postgresql/data/cluster}
    volumes: ["./db:/srv/db:ro", "data:/var/lib/postgresql/data"]
    healthcheck: {<<: *check, test: "pg_isready -h 127.0.0.1"}

  redis: # only a cache, so it needs no volume
    <<: *service
    command: redis-server --protected-mode no --save ""
    user: redis

volumes:
  data:
  ledger:
