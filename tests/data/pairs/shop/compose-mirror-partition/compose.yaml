services:
  origin:
    image: banquet/busybox:1
    pull_policy: never
    stop_grace_period: 0s
    command:
    - sh
    - -c
    - |
      mkdir -p /www/cgi-bin; echo hello > /www/index.html
      exec httpd -f -h /www
    healthcheck: {test: [CMD, wget, -qO-, "http://127.0.0.1/"], interval: 500ms, timeout: 3s, retries: 20}
  mirror:
    image: banquet/busybox:1
    pull_policy: never
    stop_grace_period: 0s
    command:
    - sh
    - -c
    - |
      mkdir -p /www/cgi-bin; echo hello > /www/index.html
      httpd -h /www
      while sleep 0.2; do
        timeout 1 wget -qO- http://origin/ > /www/new ${THEN} mv /www/new /www/copy
      done
    healthcheck: {test: [CMD, wget, -qO-, "http://127.0.0.1/"], interval: 500ms, timeout: 3s, retries: 20}
networks:
  default: {internal: true}
