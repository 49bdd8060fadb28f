# Broken: the balancer still sends every third request to a server that was removed.
driver: sandbox
provisioner:
  name: shell
  script: install.sh
  environment: {BUG: "<%= ENV['BROKEN'] == '1' ? 'keeps-removed' : 'none' %>"}
platforms: [{name: host}]
suites:
- name: app1
  provisioner: {arguments: store}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
- name: app2
  provisioner: {arguments: store}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
- name: app3
  provisioner: {arguments: store}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
- name: front
  provisioner: {arguments: spread app1 app2 app3}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
multisuites:
- name: desk
  steps:
  - converge app1 app2 app3 front
  - wait all
  - during:
      heartbeat: {http: "http://{{peers.front.address}}:8080/list", every: 100ms, max_outage: 1500ms}
    steps:
    - {step: exec front, command: "curl -fsS localhost:8080/remove/app3"}
    - sleep 500ms
    - destroy app3
    - sleep 4s
