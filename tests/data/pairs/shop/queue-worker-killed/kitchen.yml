# Broken: the queue never hands out the job of a dead worker again.
driver: sandbox
provisioner: shell
platforms: [{name: host}]
suites:
- name: queue
  provisioner: {environment: {RUN: "queue bug=<%= ENV['BROKEN'] == '1' ? 'no-redelivery' : 'none' %>"}}
  start: sh /srv/start
  ready: {port: 8080, interval: 100ms, timeout: 10s}
- name: worker1
  provisioner: {environment: {RUN: "worker peers=queue"}}
  start: sh /srv/start
- name: worker2
  provisioner: {environment: {RUN: "worker peers=queue"}}
  start: sh /srv/start
multisuites:
- name: shop
  steps:
  - converge queue worker1
  - wait queue
  - {step: run, command: "curl -fsS http://{{peers.queue.ports.8080}}/put/invoice"}
  - {step: wait worker1, log: {file: /srv/node.log, matches: took invoice}, interval: 50ms, timeout: 10s}
  - kill worker1
  - converge worker2
  - {step: wait queue, http: {url: ":8080/", body: invoice}, timeout: 9s}
