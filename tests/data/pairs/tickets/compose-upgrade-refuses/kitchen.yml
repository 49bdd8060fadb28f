# Broken: version 2 passes its health check, but answers each chat request with 503.
compose:
  files: [compose.yaml]
multisuites:
- name: chat
  steps:
  - during:
      heartbeat: {http: "http://gateway:8080/cgi-bin/chat", every: 200ms, timeout: 3s, max_outage: 2s}
    steps:
    - rolling:
        over: room*
        steps:
        - step: "converge {{member.suite}}"
          environment: {VERSION: 2, BUG: "<%= ENV['BROKEN'] == '1' ? 'refuses' : 'none' %>"}
