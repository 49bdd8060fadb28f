driver:
  name: docker
  image: banquet/busybox:1
  pull: never
platforms: [{name: linux}]
suites: [{name: db}, {name: web}]
multisuites:
- name: site
  steps: [converge db, converge web, verify web]
