# Broken: the balancer waits a minute for a frozen server.
driver: sandbox
provisioner: shell
platforms: [{name: host}]
suites:
- name: lb
  provisioner: {environment: {RUN: "balancer peers=web1,web2 bug=<%= ENV['BROKEN'] == '1' ? 'no-timeout' : 'none' %>"}}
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
  - during: {step: pause web2, process: node.py}
    steps:
    - step: run
      command: for i in 1 2 3 4; do curl -fsS -m 4 http://{{peers.lb.ports.8080}}/; done
