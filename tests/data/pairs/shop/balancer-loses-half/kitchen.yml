# Broken: the balancer keeps sending every second request to a dead server.
driver: sandbox
provisioner: shell
platforms: [{name: host}]
suites:
- name: lb
  provisioner: {environment: {RUN: "balancer peers=web1,web2 bug=<%= ENV['BROKEN'] == '1' ? 'no-failover' : 'none' %>"}}
  start: sh /srv/start
  ready: {port: 8080, interval: 100ms, timeout: 10s}
- name: web1
  provisioner: {environment: {RUN: "web"}}
  start: sh /srv/start
  ready: {port: 8080, interval: 100ms, timeout: 10s}
- name: web2
  provisioner: {environment: {RUN: "web"}}
  start: sh /srv/start
  ready: {port: 8080, interval: 100ms, timeout: 10s}
multisuites:
- name: shop
  steps:
  - converge lb web1 web2
  - wait lb web1 web2
  - during:
      heartbeat: {http: "http://{{peers.lb.ports.8080}}/", every: 50ms, max_outage: 2s}
    steps: [{step: kill web1, for: 5s}]
