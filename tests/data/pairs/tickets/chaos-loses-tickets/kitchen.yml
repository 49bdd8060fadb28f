# Broken: the store keeps every tenth ticket only in memory.
driver: sandbox
provisioner:
  name: shell
  script: install.sh
  environment: {BUG: "<%= ENV['BROKEN'] == '1' ? 'loses-some' : 'none' %>"}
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
multisuites:
- name: desk
  steps:
  - converge db app
  - wait all
  - during:
      workload: {command: "/usr/bin/python3 client.py set {{peers.app.ports.8080}} {{peers.app.ports.8080}}"}
      check: set
    steps:
    - {step: wait db, http: {url: ":8080/list", body: '\b5\b'}, timeout: 5s}
    - chaos: {faults: [kill, pause], members: [db], every: 1500ms, fault_for: 600ms, for: 5s, min_in_service: 0, seed: 3}
