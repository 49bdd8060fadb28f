# Broken: the gateway only ever asks its first server.
driver: {name: docker, image: "banquet/busybox:1", pull: never}
provisioner:
  name: shell
  script: install-chat.sh
  environment: {BUG: "<%= ENV['BROKEN'] == '1' ? 'first-only' : 'none' %>"}
platforms: [{name: busybox}]
suites:
- name: room1
  start: /opt/chat/start
  collect: [/var/log/chat.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 5s}
- name: room2
  start: /opt/chat/start
  collect: [/var/log/chat.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 5s}
- name: gateway
  provisioner: {environment: {PEERS: room1 room2}}
  start: /opt/chat/start
  collect: [/var/log/chat.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 5s}
multisuites:
- name: chat
  steps:
  - converge room1 room2 gateway
  - wait all
  - during:
      heartbeat: {http: "http://{{peers.gateway.address}}:8080/cgi-bin/chat", every: 100ms, timeout: 4s}
    steps:
    - rolling:
        over: room*
        min_in_service: 1
        steps: [{step: "stop {{member.suite}}", for: 1s}]
        after: [sleep 1s]   # lets open requests end
