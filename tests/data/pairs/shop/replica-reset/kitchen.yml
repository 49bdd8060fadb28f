# Broken: the replica never connects again after a reset.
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
  - reset primary
  - {step: exec primary, command: "curl -fsS http://localhost:8080/add/pear"}
  - sleep 2s
  - heal
  - {step: wait replica, http: {url: ":8080/", body: pear}, timeout: 6s}
