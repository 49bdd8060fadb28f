# Broken: the mirror, which polls its origin, empties its copy when a poll fails.
compose:
  files: [compose.yaml]
  environment: {THEN: "<%= ENV['BROKEN'] == '1' ? ';' : '&&' %>"}
multisuites:
- name: shop
  steps:
  - {step: wait mirror, http: {url: /copy, body: hello}, timeout: 10s}
  - during:
      heartbeat: {http: {url: "http://mirror/copy", body: hello}, every: 100ms}
    steps: [{step: partition mirror | origin, for: 3s}]
