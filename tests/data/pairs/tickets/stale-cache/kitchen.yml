# Broken: a cache that is cut off answers from its old copy.
driver: sandbox
provisioner:
  name: shell
  script: install.sh
  environment: {BUG: "<%= ENV['BROKEN'] == '1' ? 'stale' : 'none' %>"}
platforms: [{name: host}]
suites:
- name: db
  provisioner: {arguments: store}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
- name: east
  provisioner: {arguments: cache db}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
- name: west
  provisioner: {arguments: cache db}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
multisuites:
- name: desk
  steps:
  - converge db east west
  - wait all
  - during:
      workload: {command: "/usr/bin/python3 client.py register {{peers.east.ports.8080}} {{peers.west.ports.8080}}"}
      check: register
    steps: [sleep 500ms, {step: partition db > west, for: 2500ms}, sleep 1s]
