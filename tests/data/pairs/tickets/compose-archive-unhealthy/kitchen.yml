# Broken: the archive, which no check asks, becomes unhealthy while its port stays open.
compose:
  files: [compose.yaml]
  environment: {BUG: "<%= ENV['BROKEN'] == '1' ? 'chokes' : 'none' %>"}
multisuites:
- name: chat
  steps:
  - {step: exec gateway, command: "wget -qO- 'http://127.0.0.1:8080/cgi-bin/chat?good%20morning'"}
  - heartbeat:
      http: {url: "http://gateway:8080/cgi-bin/chat", body: morning}
      every: 200ms
      count: 12
