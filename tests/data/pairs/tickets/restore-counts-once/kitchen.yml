# Broken: the store reads its journal twice when it starts.
driver: sandbox
provisioner:
  name: shell
  script: install.sh
  environment: {BUG: "<%= ENV['BROKEN'] == '1' ? 'replays-twice' : 'none' %>"}
platforms: [{name: host}]
suites:
- name: db
  provisioner: {arguments: store}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
- name: app
  provisioner: {arguments: cache db}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
multisuites:
- name: desk
  steps:
  - converge db app
  - wait all
  - {step: exec app, command: "curl -fsS localhost:8080/add/first"}
  - stop all
  - snapshot backup
  - start all
  - {step: exec app, command: "curl -fsS localhost:8080/add/mistake"}
  - restore backup
  - step: verify app
    verifier:
      name: shell
      command: |
        tickets=$(curl -fsS http://{{peers.app.ports.8080}}/list)
        echo "tickets: $tickets"
        test "$tickets" = first
