# Two MLflow tracking servers behind a proxy, with PostgreSQL and a job that migrates it.
x-mlflow: &mlflow
  image: realapps/mlflow:${MLFLOW:-3.19.0}
  dns: 127.0.0.1
services:
  web:
    image: realapps/mlflow-nginx:1
    restart: unless-stopped
    dns: 127.0.0.1
    ports: ["127.0.0.1:${PORT:-19170}:80"]
    volumes: [./site.conf:/etc/nginx/conf.d/default.conf:ro]
    depends_on: [mlflow]
  mlflow:
    <<: *mlflow
    restart: unless-stopped
    command: [server, --host, 0.0.0.0, --workers, "1", --no-serve-artifacts, --default-artifact-root, /tmp/artifacts]
    environment:
      MLFLOW_BACKEND_STORE_URI: &database postgresql+psycopg2://postgres:secret@db/postgres
      MLFLOW_SERVER_ENABLE_JOB_EXECUTION: "false"
    deploy: {replicas: 2}
    healthcheck: {test: [CMD, bash, -c, ": </dev/tcp/127.0.0.1/5000"], interval: 2s, start_period: 2m}
    depends_on:
      migrate: {condition: service_completed_successfully}
  migrate:
    <<: *mlflow
    command: [db, upgrade, *database]
    depends_on:
      db: {condition: service_healthy}
  db:
    image: realapps/postgres:1
    restart: unless-stopped
    dns: 127.0.0.1
    volumes: [db:/var/lib/postgresql/data]
    healthcheck: {test: [CMD, pg_isready], interval: 2s}
volumes: {db: {}}
networks:
  default:    # no route to the outside
    driver_opts: {com.docker.network.bridge.enable_ip_masquerade: "false"}
