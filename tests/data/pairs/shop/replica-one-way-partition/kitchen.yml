# Broken: the replica never connects again after it has heard nothing for a while.
driver: sandbox
provisioner: shell
platforms: [{name: host}]
suites:
- name: primary
  provisioner: {environment: {RUN: "store"}}
  start: sh /srv/start
  ready: {port: 8080, interval: 100ms, timeout: 10s}
- name: replica
  provisioner: {environment: {RUN: "replica peers=primary bug=<%= ENV['BROKEN'] == '1' ? 'no-reconnect' : 'none' %>"}}
  start: sh /srv/start
  ready: {port: 8080, interval: 100ms, timeout: 10s}
multisuites:
- name: shop
  steps:
  - converge primary
  - wait primary
  - converge replica
  - {step: exec primary, command: "curl -fsS http://localhost:8080/add/apple"}
  - {step: wait replica, http: {url: ":8080/", body: apple}, timeout: 10s}
  - partition primary > replica
  - {step: exec primary, command: "curl -fsS http://localhost:8080/add/pear"}
  - sleep 2s
  - {step: exec replica, command: "curl -fsS http://localhost:8080/", expect: {contains: apple, not_contains: pear}}
  - heal
  - {step: wait replica, http: {url: ":8080/", body: pear}, timeout: 6s}
