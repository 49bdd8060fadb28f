# Broken: after the upgrade, the store refuses a quarter of the writes at random.
driver: sandbox
provisioner: shell
platforms: [{name: host}]
suites:
- name: app
- name: db
  provisioner: {environment: {RUN: "store"}}
  start: sh /srv/start
  ready: {port: 8080, interval: 100ms, timeout: 10s}
multisuites:
- name: shop
  steps:
  - converge app db
  - wait db
  - during:
      workload: {command: /srv/client.py write db, from: app, max_outage: 3s}
      check: set
    steps:
    - sleep 500ms
    - {step: converge db, environment: {RUN: "store version=2 bug=<%= ENV['BROKEN'] == '1' ? 'random' : 'none' %>"}}
    - wait db
    - sleep 4s
