# Broken: the client never repeats a lost UDP request.
driver: sandbox
provisioner: shell
platforms: [{name: host}]
suites:
- name: app
- name: echo
  provisioner: {environment: {RUN: "echo"}}
  start: sh /srv/start
multisuites:
- name: shop
  steps:
  - converge app echo
  - {step: wait echo, log: {file: /srv/node.log, matches: listening}}
  - during: {step: drop app | echo, percent: 25}
    steps:
    - {step: exec app, command: "/srv/client.py udp echo <%= ENV['BROKEN'] == '1' ? '1' : '60' %>"}
