# Broken: the cache logs an error after its origin was stopped on purpose.
driver: sandbox
provisioner: shell
platforms: [{name: host}]
suites:
- name: cache
  provisioner: {environment: {RUN: "cache peers=origin bug=<%= ENV['BROKEN'] == '1' ? 'logs-error' : 'none' %>"}}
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
  - {step: exec cache, command: "curl -fsS http://localhost:8080/"}
  - {step: exec origin, command: 'kill "$(cat /srv/pid)"'}
  - sleep 1s
  - {step: exec cache, command: "curl -fsS http://localhost:8080/", expect: {contains: version 1}}
  - {step: exec cache, command: cat /srv/node.log, expect: {not_contains: ERROR}}
