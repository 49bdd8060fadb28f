# Broken: a lock file keeps the service from starting after a power cut.
driver: {name: docker, image: "banquet/busybox:1", pull: never}
provisioner:
  name: shell
  script: install-chat.sh
  environment: {BUG: "<%= ENV['BROKEN'] == '1' ? 'stale-lock' : 'none' %>"}
platforms: [{name: busybox}]
suites:
- name: room
  start: /opt/chat/start
  collect: [/var/log/chat.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 5s}
- name: gateway
  provisioner: {environment: {PEERS: room}}
  start: /opt/chat/start
  collect: [/var/log/chat.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 5s}
multisuites:
- name: chat
  steps:
  - converge room gateway
  - wait all
  - {step: run, command: "curl -fsS 'http://{{peers.gateway.ports.8080}}/cgi-bin/chat?hello'"}
  - kill room
  - start room
  - {step: wait gateway, http: {url: ":8080/cgi-bin/chat", body: hello}, timeout: 5s}
