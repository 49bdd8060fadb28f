# Broken: the pool never replaces a dead connection, and answers 503 for ever.
driver: sandbox
provisioner:
  name: shell
  script: install.sh
  environment: {BUG: "<%= ENV['BROKEN'] == '1' ? 'leaks' : 'none' %>"}
platforms: [{name: host}]
suites:
- name: db
  provisioner: {arguments: store}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
- name: app
  provisioner: {arguments: pool db}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
multisuites:
- name: desk
  steps:
  - converge db app
  - wait all
  - {step: run, command: "curl -fsS http://{{peers.app.ports.8080}}/add/printer"}
  - reboot db
  - {step: wait app, http: {url: ":8080/list", body: printer}, timeout: 5s}
