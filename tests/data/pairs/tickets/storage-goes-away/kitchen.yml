# Broken: the store confirms a ticket that it could not write.
driver: sandbox
provisioner:
  name: shell
  script: install.sh
  environment: {BUG: "<%= ENV['BROKEN'] == '1' ? 'hides-errors' : 'none' %>"}
faults:
  no_storage:
    set: mv /opt/desk/state /opt/desk/away
    check: test ! -e /opt/desk/state
    undo: test ! -e /opt/desk/away || mv /opt/desk/away /opt/desk/state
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
  - during: no_storage db
    steps:
    - step: exec app
      command: curl -fsS localhost:8080/add/second
      expect_failure: {exit_code: 22, contains: 503}
  - {step: exec app, command: "curl -fsS localhost:8080/add/third", expect: {contains: first third}}
