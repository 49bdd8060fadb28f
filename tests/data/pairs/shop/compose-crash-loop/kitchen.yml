# Broken: the mailer, which no check asks, crashes every three seconds and has a restart policy.
compose:
  files: [compose.yaml]
  environment: {LIFE: "<%= ENV['BROKEN'] == '1' ? '3' : '3600' %>"}
multisuites:
- name: shop
  steps:
  - heartbeat: {http: "http://{{peers.web.ports.80}}/", every: 100ms, count: 40}
