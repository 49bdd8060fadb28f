# api and worker -> db (PostgreSQL); worker -> cards and mail (mocks); cards -> api (webhooks). See README.md.
x-service: &service
  image: banquet/zoo-hotel:1
  pull_policy: never
  restart: unless-stopped
  init: true # SIGTERM works even before a program has installed its handler
  user: www-data
  # The name of a stopped service fails at once, and no question goes to a resolver outside.
  dns: 127.0.0.1
  dns_search: .
  dns_opt: ["ndots:1", "timeout:1", "attempts:1"]

x-check: &check
  test: busybox wget -Y off -qO- http://127.0.0.1:8000/health
  interval: 3s
  timeout: 5s
  retries: 5
  start_period: 60s

services:
  api:
    <<: *service
    command: node --max-semi-space-size=1 /srv/api/main.js
    environment: {PGHOST: db, PGUSER: postgres}
    ports: ["127.0.0.1:${PORT:-18121}:8000"]
    volumes: ["./api:/srv/api:ro", "./lib:/srv/lib:ro"]
    healthcheck: *check
    depends_on: [db]

  worker:
    <<: *service
    command: node --max-semi-space-size=1 /srv/worker/main.js
    environment: {PGHOST: db, PGUSER: postgres, CARDS_URL: "http://cards:8000", MAIL_URL: "http://mail:8000"}
    volumes: ["./worker:/srv/worker:ro", "./lib:/srv/lib:ro"]
    depends_on: [db, cards, mail]

  db:
    <<: *service
    command: sh /srv/db/start.sh
    user: postgres
    stop_signal: SIGINT # the shutdown that does not wait for clients
    environment: {PGDATA: /var/lib/hotel-db/cluster}
    volumes: ["./db:/srv/db:ro", "data:/var/lib/hotel-db"]
    healthcheck: {<<: *check, test: "pg_isready -h 127.0.0.1"}

  cards:
    <<: *service
    command: node --max-semi-space-size=1 /srv/mocks/cards.js
    environment: {WEBHOOK_URL: "http://api:8000/webhooks/cards"}
    ports: ["127.0.0.1:${CARDS_PORT:-18122}:8000"]
    volumes: ["./mocks:/srv/mocks:ro", "./lib:/srv/lib:ro", "charges:/var/lib/mock"]
    healthcheck: *check

  mail:
    <<: *service
    command: node --max-semi-space-size=1 /srv/mocks/mail.js
    ports: ["127.0.0.1:${MAIL_PORT:-18123}:8000"]
    volumes: ["./mocks:/srv/mocks:ro", "./lib:/srv/lib:ro", "messages:/var/lib/mock"]
    healthcheck: *check

volumes:
  data:
  charges:
  messages:
