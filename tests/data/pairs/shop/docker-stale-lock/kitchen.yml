# Broken: after a power cut, an old lock keeps the server from starting.
driver: {name: docker, image: "banquet/busybox:1", pull: never}
platforms: [{name: busybox}]
suites:
- name: web
  provisioner:
    name: shell
    command: |
      mkdir -p /www && echo hello > /www/index.html
      echo 'if mkdir <%= ENV['BROKEN'] == '1' ? '' : '-p' %> /lock; then httpd -h /www; fi' > /start
      sh /start
  start: sh /start
multisuites:
- name: shop
  steps:
  - converge web
  - {step: wait web, http: /, timeout: 5s}
  - kill web
  - start web
  - {step: wait web, http: {url: /, body: hello}, timeout: 5s}
