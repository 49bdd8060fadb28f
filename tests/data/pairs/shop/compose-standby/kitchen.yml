# Broken: the proxy does not know the standby.
compose:
  files: [compose.yaml]
  environment: {BACKENDS: "<%= ENV['BROKEN'] == '1' ? 'main' : 'main standby' %>"}
multisuites:
- name: shop
  steps:
  - during: pause main
    steps:
    - {step: run, command: "curl -fsS -m 6 http://{{peers.proxy.ports.80}}/cgi-bin/page | grep hello"}
