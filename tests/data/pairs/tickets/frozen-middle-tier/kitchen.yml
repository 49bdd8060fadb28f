# Broken: the front has no time limit, so requests hang on a frozen app server.
driver: sandbox
provisioner:
  name: shell
  script: install.sh
  environment: {BUG: "<%= ENV['BROKEN'] == '1' ? 'no-timeout' : 'none' %>"}
platforms: [{name: host}]
suites:
- name: db
  provisioner: {arguments: store}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
- name: app1
  provisioner: {arguments: cache db}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
- name: app2
  provisioner: {arguments: cache db}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
- name: front
  provisioner: {arguments: front app1 app2}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
multisuites:
- name: desk
  steps:
  - converge db app1 app2 front
  - wait all
  - {step: exec front, command: "curl -fsS localhost:8080/add/printer"}
  - during:
      heartbeat:
        http: {url: "http://{{peers.front.address}}:8080/list", body: printer}
        every: 100ms
        timeout: 2500ms
    steps: [{step: pause app1, process: desk.py, for: 4s}]
