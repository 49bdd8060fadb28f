# Broken: one server crashes after three seconds, and the balancer hides that.
driver: sandbox
provisioner: shell
platforms: [{name: host}]
suites:
- name: lb
  provisioner: {environment: {RUN: "balancer peers=web1,web2"}}
  start: sh /srv/start
- name: web1
  provisioner: {environment: {RUN: "web"}}
  start: sh /srv/start
- name: web2
  provisioner: {environment: {RUN: "web bug=<%= ENV['BROKEN'] == '1' ? 'crash' : 'none' %>"}}
  start: sh /srv/start
multisuites:
- name: shop
  steps:
  - converge lb web1 web2
  - {step: wait lb, http: ":8080/", timeout: 10s}
  - heartbeat: {http: "http://{{peers.lb.ports.8080}}/", every: 100ms, count: 55}
