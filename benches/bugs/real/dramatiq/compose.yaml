# A Flask application whose Dramatiq workers take jobs from RabbitMQ and store the results in PostgreSQL.
x-app: &app
  image: realapps/dramatiq:1
  restart: unless-stopped
  dns: 127.0.0.1
  volumes: [./app:/app:ro]
  depends_on:
    postgres: {condition: service_healthy}
    rabbitmq: {condition: service_healthy}
x-check: &check {interval: 3s, timeout: 5s, retries: 5, start_period: 60s}
services:
  web:
    <<: *app
    command: sh -c "python3 -m flask --app jobs create-tables && exec python3 -m gunicorn -w 2 -b :5000 jobs:app"
    ports: ["127.0.0.1:${PORT:-19160}:5000"]
  worker:
    <<: *app
    command: python3 -m dramatiq jobs --processes 2
  postgres:
    image: realapps/postgres:1
    restart: unless-stopped
    dns: 127.0.0.1
    volumes: [postgres:/var/lib/postgresql/data]
    healthcheck: {<<: *check, test: [CMD, pg_isready, -h, 127.0.0.1]}
  rabbitmq:
    image: realapps/dramatiq-rabbitmq:1
    hostname: rabbitmq    # RabbitMQ names its data directory after the host.
    restart: unless-stopped
    dns: 127.0.0.1
    environment: {RABBITMQ_DEFAULT_USER: jobs, RABBITMQ_DEFAULT_PASS: secret}
    volumes: [rabbitmq:/var/lib/rabbitmq]
    healthcheck: {<<: *check, test: [CMD, bash, -c, ": </dev/tcp/127.0.0.1/5672"]}
volumes: {postgres: {}, rabbitmq: {}}
networks:
  default:    # no route to the outside
    driver_opts: {com.docker.network.bridge.enable_ip_masquerade: "false"}
