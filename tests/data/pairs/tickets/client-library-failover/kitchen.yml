# Broken: the client library fails over after a refusal, but not after a timeout.
driver: sandbox
provisioner:
  name: shell
  script: install.sh
platforms: [{name: host}]
suites:
- name: db
  provisioner: {arguments: store}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
- name: app1
  provisioner: {arguments: cache db}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
- name: app2
  provisioner: {arguments: cache db}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
multisuites:
- name: desk
  steps:
  - converge db app1 app2
  - wait all
  - step: verify db
    verifier:
      name: shell
      command: /usr/bin/python3 -B -m unittest -v failover
      environment: {BUG: "<%= ENV['BROKEN'] == '1' ? 'refusals-only' : 'none' %>"}
