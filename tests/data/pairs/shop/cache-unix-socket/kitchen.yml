# Broken: the cache behind a Unix socket fails while it is cut off from the origin.
driver: sandbox
provisioner: shell
platforms: [{name: host}]
suites:
- name: app
  provisioner: {environment: {RUN: "cache peers=origin socket=/run/cache.sock bug=<%= ENV['BROKEN'] == '1' ? 'no-stale' : 'none' %>"}}
  start: sh /srv/start
- name: origin
  provisioner: {environment: {RUN: "web"}}
  start: sh /srv/start
  ready: {port: 8080, interval: 100ms, timeout: 10s}
multisuites:
- name: shop
  steps:
  - converge app origin
  - {step: wait app, command: "curl -fsS --unix-socket /run/cache.sock http://localhost/", timeout: 10s}
  - during: partition app | origin
    steps:
    - step: exec app
      command: curl -fsS -m 5 --unix-socket /run/cache.sock http://localhost/
      expect: {contains: version 1}
