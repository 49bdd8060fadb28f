x-base: &base
  image: banquet/zoo-helpdesk:1
  pull_policy: never
  init: true
  restart: unless-stopped
  # Keeps DNS queries on this machine.
  dns: 127.0.0.1
  dns_search: .
  dns_opt: ["ndots:1", "timeout:1", "attempts:1"]

x-timing: &timing {interval: 3s, timeout: 6s, retries: 4, start_period: 45s}

services:
  proxy:
    <<: *base
    command: haproxy -db -f /opt/proxy/haproxy.cfg
    ports: ["127.0.0.1:${PORT:-18082}:8080"]
    volumes: ["./proxy:/opt/proxy:ro"]
    healthcheck: {<<: *timing, test: [CMD, curl, -sf, "http://127.0.0.1:8080/alive"]}
    depends_on:
      api: {condition: service_healthy}

  api:
    <<: *base
    command: node /opt/app/api.js
    deploy: {replicas: 2}
    volumes: ["./app:/opt/app:ro"]
    healthcheck: {<<: *timing, test: [CMD, curl, -sf, "http://127.0.0.1:3000/alive"]}
    depends_on:
      store: {condition: service_healthy}
      queue: {condition: service_healthy}

  worker:
    <<: *base
    command: node /opt/app/worker.js
    volumes: ["./app:/opt/app:ro"]
    depends_on:
      store: {condition: service_healthy}
      queue: {condition: service_healthy}
      locks: {condition: service_healthy}

  store:
    <<: *base
    command: node /opt/app/store.js
    volumes: ["./app:/opt/app:ro", "records:/records"]
    healthcheck: {<<: *timing, test: [CMD, bash, -c, ": </dev/tcp/127.0.0.1/7000"]}

  queue:
    <<: *base
    command: beanstalkd
    user: nobody
    healthcheck: {<<: *timing, test: [CMD, bash, -c, ": </dev/tcp/127.0.0.1/11300"]}

  locks:
    <<: *base
    command: memcached --threads=1
    user: nobody
    healthcheck: {<<: *timing, test: [CMD, bash, -c, ": </dev/tcp/127.0.0.1/11211"]}

volumes:
  records:
