# Broken: the store acknowledges writes that it keeps only in memory.
driver: sandbox
provisioner: shell
platforms: [{name: host}]
suites:
- name: app
- name: db
  provisioner: {environment: {RUN: "store bug=<%= ENV['BROKEN'] == '1' ? 'memory' : 'none' %>"}}
  start: sh /srv/start
  ready: {port: 8080, interval: 100ms, timeout: 10s}
multisuites:
- name: shop
  steps:
  - converge app db
  - wait db
  - during:
      workload: {command: /srv/client.py write db, from: app, max_outage: 6s}
      check: set
    steps: [sleep 500ms, {step: kill db, process: node.py, for: 1s}, sleep 1s]
