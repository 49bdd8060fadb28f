driver: sandbox
platforms: [{name: host}]
suites: [{name: a}]
multisuites:
- name: m
  steps:
  - {step: exec a, command: "setsid nohup /usr/bin/python3 -m http.server -b 127.0.0.1 8080 >/tmp/log 2>&1 &"}
  - {step: wait a, port: 8080}
