# Broken: the circuit breaker never closes again.
driver: sandbox
provisioner:
  name: shell
  script: install.sh
  environment: {BUG: "<%= ENV['BROKEN'] == '1' ? 'stays-open' : 'none' %>"}
platforms: [{name: host}]
suites:
- name: db
  provisioner: {arguments: store}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
- name: app
  provisioner: {arguments: breaker db}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
multisuites:
- name: desk
  steps:
  - converge db app
  - wait all
  - {step: wait app, http: {url: ":8080/list", body: live}, timeout: 5s}
  - during: partition app | db
    steps:
    - {step: exec app, command: "curl -fsS -m 3 localhost:8080/list", expect: {contains: fallback}, repeat: 3}
  - {step: wait app, http: {url: ":8080/list", body: live}, timeout: 6s}
