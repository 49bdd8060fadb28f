# Broken: the subscriber does not connect again after a crash of the broker.
driver: sandbox
provisioner:
  name: shell
  script: install.sh
  environment: {BUG: "<%= ENV['BROKEN'] == '1' ? 'subscribes-once' : 'none' %>"}
platforms: [{name: host}]
suites:
- name: broker
  provisioner: {arguments: broker}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
- name: mailer
  provisioner: {arguments: subscribe broker}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
multisuites:
- name: desk
  steps:
  - converge broker
  - wait broker
  - converge mailer
  - {step: run, command: "curl -fsS http://{{peers.broker.ports.8080}}/add/first"}
  - {step: wait mailer, log: {file: /var/log/desk.log, matches: received first}, timeout: 8s}
  - {step: kill broker, process: desk.py, for: 500ms}
  - {step: run, command: "curl -fsS http://{{peers.broker.ports.8080}}/add/second"}
  - {step: wait mailer, log: {file: /var/log/desk.log, matches: received second}, timeout: 5s}
