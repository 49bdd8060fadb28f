services:
  proxy:
    image: banquet/busybox:1
    pull_policy: never
    stop_grace_period: 0s
    command:
    - sh
    - -c
    - |
      mkdir -p /www/cgi-bin; echo hello > /www/index.html
      cat > /www/cgi-bin/page <<'END'
      #!/bin/sh
      for host in ${BACKENDS}; do
        if page=$$(timeout 1 wget -qO- "http://$$host/"); then
          printf 'Content-Type: text/plain\r\n\r\n%s\n' "$$page"; exit
        fi
      done
      printf 'Status: 503 Unavailable\r\n\r\n'
      END
      chmod +x /www/cgi-bin/page
      exec httpd -f -h /www
    healthcheck: {test: [CMD, wget, -qO-, "http://127.0.0.1/"], interval: 500ms, timeout: 3s, retries: 20}
  main:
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
  standby:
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
networks:
  default: {internal: true}
