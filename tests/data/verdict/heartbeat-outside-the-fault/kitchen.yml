driver: sandbox
platforms: [{name: host}]
suites: [{name: a}, {name: b}]
multisuites:
- name: m
  steps:
  - {step: exec a, command: "mkdir -p /srv/w; cd /srv/w; echo hi > index.html; setsid nohup /usr/bin/python3 -m http.server 8080 >/tmp/log 2>&1 &"}
  - {step: wait a, port: 8080}
  - {step: exec b, command: 'true'}
  - during:
      heartbeat: {http: "http://{{peers.a.address}}:8080/", every: 100ms, timeout: 20s}
    steps: [{step: drop a, percent: 100, for: 1s}]
