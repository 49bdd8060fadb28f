# Broken: the gateway confirms a message although the room is stopped.
compose:
  files: [compose.yaml]
  environment: {BUG: "<%= ENV['BROKEN'] == '1' ? 'pretends' : 'none' %>"}
multisuites:
- name: chat
  steps:
  - {step: run, command: "curl -fsS 'http://{{peers.gateway.ports.8080}}/cgi-bin/chat?hello'"}
  - stop room
  - step: run
    command: curl -fsS -m 5 'http://{{peers.gateway.ports.8080}}/cgi-bin/chat?anyone'
    expect_failure: {exit_code: 22, contains: 503}
