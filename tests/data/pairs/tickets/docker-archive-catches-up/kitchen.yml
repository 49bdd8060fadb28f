# Broken: the archive stops copying after its first network error.
driver: {name: docker, image: "banquet/busybox:1", pull: never}
provisioner:
  name: shell
  script: install-chat.sh
  environment: {BUG: "<%= ENV['BROKEN'] == '1' ? 'gives-up' : 'none' %>"}
platforms: [{name: busybox}]
suites:
- name: room
  start: /opt/chat/start
  collect: [/var/log/chat.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 5s}
- name: archive
  provisioner: {environment: {FOLLOW: room}}
  start: /opt/chat/start
  collect: [/var/log/chat.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 5s}
multisuites:
- name: chat
  steps:
  - converge room archive
  - wait all
  - {step: exec room, command: "wget -qO- 'http://127.0.0.1:8080/cgi-bin/chat?hello'"}
  - {step: wait archive, http: {url: ":8080/cgi-bin/chat", body: hello}, timeout: 5s}
  - during: partition room | archive
    steps:
    - {step: exec room, command: "wget -qO- 'http://127.0.0.1:8080/cgi-bin/chat?goodbye'"}
    - sleep 2s
    - step: exec archive
      command: wget -qO- http://127.0.0.1:8080/cgi-bin/chat
      expect: {contains: hello, not_contains: goodbye}
  - {step: wait archive, http: {url: ":8080/cgi-bin/chat", body: goodbye}, timeout: 5s}
