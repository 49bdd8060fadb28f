services:
  web:
    image: banquet/busybox:1
    pull_policy: never
    stop_grace_period: 0s
    command:
    - sh
    - -c
    - |
      mkdir -p /www/cgi-bin; echo hello > /www/index.html
      echo "version ${VERSION:-1}" > /www/${PAGE:-cart}
      exec httpd -f -h /www
    healthcheck: {test: [CMD, wget, -qO-, "http://127.0.0.1/"], interval: 500ms, timeout: 3s, retries: 20}
    deploy: {replicas: 2}
networks:
  default: {internal: true}
