# Broken: version 2 fails every seventh request.
driver: sandbox
provisioner: shell
platforms: [{name: host}]
suites:
- name: lb
  provisioner: {environment: {RUN: "balancer peers=web1,web2"}}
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
      heartbeat: {http: "http://{{peers.lb.ports.8080}}/", every: 100ms, max_outage: 2s}
    steps:
    - rolling:
        over: web*
        canary: 1
        steps:
        - step: converge {{member.suite}}
          environment: {RUN: "web version=2 bug=<%= ENV['BROKEN'] == '1' ? 'seventh' : 'none' %>"}
        after:
        - heartbeat: {http: {url: "http://{{member.address}}:8080/", body: version 2}, every: 40ms, count: 50}
