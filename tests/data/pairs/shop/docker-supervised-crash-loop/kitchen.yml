# Broken: the search server, which no later check asks, crashes every two seconds, and its supervisor restarts it.
driver: {name: docker, image: "banquet/busybox:1", pull: never}
platforms: [{name: busybox}]
provisioner:
  name: shell
  command: |
    mkdir -p /www && echo hello > /www/index.html
    setsid sh -c 'while :; do timeout "$LIFE" httpd -f -h /www; sleep 0.5; done' >/dev/null 2>&1 &
  environment: {LIFE: "3600"}
suites:
- {name: web, ready: {http: /, timeout: 10s}}
- name: search
  ready: {http: /, timeout: 10s}
  provisioner: {environment: {LIFE: "<%= ENV['BROKEN'] == '1' ? '2' : '3600' %>"}}
multisuites:
- name: shop
  steps:
  - converge web search
  - wait web search
  - heartbeat: {http: "http://{{peers.web.ports.80}}/", every: 100ms, count: 75}
