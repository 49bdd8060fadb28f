# Broken: a leader without a majority stays the leader.
driver: sandbox
provisioner:
  name: shell
  script: install.sh
  environment: {BUG: "<%= ENV['BROKEN'] == '1' ? 'no-quorum' : 'none' %>"}
platforms: [{name: host}]
suites:
- name: n1
  provisioner: {arguments: gossip n1 n2 n3}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
- name: n2
  provisioner: {arguments: gossip n1 n2 n3}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
- name: n3
  provisioner: {arguments: gossip n1 n2 n3}
  start: /opt/desk/start
  collect: [/var/log/desk.log]
  ready: {http: ":8080/health", interval: 100ms, timeout: 10s}
multisuites:
- name: desk
  roles:
    leader: {command: "curl -fsS localhost:8080/role | grep leader >/dev/null"}
  steps:
  - converge n1 n2 n3
  - wait all
  - {step: wait n1, http: {url: ":8080/role", body: leader}, timeout: 5s}
  - {step: wait n2 n3, http: {url: ":8080/role", body: follower}, timeout: 5s}
  - partition role:leader | rest
  - {step: wait n2, http: {url: ":8080/role", body: leader}, timeout: 6s}
  - {step: wait n1, http: {url: ":8080/role", body: follower}, timeout: 5s}
  - heal
  - {step: wait n1, http: {url: ":8080/role", body: leader}, timeout: 5s}
  - {step: wait n2 n3, http: {url: ":8080/role", body: follower}, timeout: 5s}
