# Broken: the cache fails while its origin is off, which a test on the workstation causes.
driver: sandbox
provisioner: shell
verifier: {name: shell, command: sh failover.sh}
platforms: [{name: host}]
suites:
- name: cache
  provisioner: {environment: {RUN: "cache peers=origin bug=<%= ENV['BROKEN'] == '1' ? 'no-stale' : 'none' %>"}}
  start: sh /srv/start
  ready: {port: 8080, interval: 100ms, timeout: 10s}
- name: origin
  provisioner: {environment: {RUN: "web"}}
  start: sh /srv/start
  ready: {port: 8080, interval: 100ms, timeout: 10s}
multisuites:
- name: shop
  steps:
  - converge cache origin
  - wait cache origin
  - verify cache
