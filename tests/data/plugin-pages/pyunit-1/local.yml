driver:
  name: docker
  image: banquet/busybox:1
  pull: never
provisioner:
  name: shell
  command: echo hello > /tmp/index.html && httpd -h /tmp
platforms: [{name: linux}]
suites: [{name: web}]
multisuites:
- name: site
  steps: [converge web, {step: wait web, port: 80}, verify web]
