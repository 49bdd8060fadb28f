# Broken: the search index, which no check asks, crashes on a ticket with a blank.
driver: sandbox
provisioner:
  name: shell
  script: install.sh
  environment: {BUG: "<%= ENV['BROKEN'] == '1' ? 'crashes' : 'none' %>"}
platforms: [{name: host}]
suites:
- name: db
  provisioner: {arguments: store}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
- name: app
  provisioner: {arguments: cache db}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
- name: search
  provisioner: {arguments: index db}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
multisuites:
- name: desk
  steps:
  - converge db app search
  - wait all
  - {step: exec app, command: "curl -fsS localhost:8080/add/paper%20jam"}
  - heartbeat:
      http: {url: "http://{{peers.app.address}}:8080/list", body: paper}
      every: 100ms
      count: 25
