# Broken: gossip sends each ticket only once, so lost packets lose tickets.
driver: sandbox
provisioner:
  name: shell
  script: install.sh
  environment: {BUG: "<%= ENV['BROKEN'] == '1' ? 'sends-once' : 'none' %>"}
platforms: [{name: host}]
suites:
- name: n1
  provisioner: {arguments: gossip n1 n2 n3}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
- name: n2
  provisioner: {arguments: gossip n1 n2 n3}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
- name: n3
  provisioner: {arguments: gossip n1 n2 n3}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
multisuites:
- name: desk
  steps:
  - converge n1 n2 n3
  - wait all
  - during: {step: drop n3, percent: 60}
    steps:
    - {step: exec n1, command: "curl -fsS 'localhost:8080/add/[1-40]' >/dev/null"}
    - {step: wait n2 n3, http: {url: ":8080/list", body: ^40 tickets}, timeout: 6s}
