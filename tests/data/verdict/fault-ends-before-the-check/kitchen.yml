driver: sandbox
platforms: [{name: host}]
suites: [{name: a}, {name: b}]
multisuites:
- name: m
  steps:
  - {step: exec a, command: "mkdir -p /srv/w; cd /srv/w; echo hi > index.html; setsid nohup /usr/bin/python3 -m http.server 8080 >/tmp/log 2>&1 &"}
  - {step: wait a, port: 8080}
  - name: b reaches a during the partition
    during: {step: partition a | b, for: 3s}
    steps: [{step: wait b, command: 'curl -fsS -m 0.3 a:8080'}]
