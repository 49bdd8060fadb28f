driver:
  name: docker
  image: banquet/debian-puppet:1
  pull: never
verifier:
  name: shell
  remote_exec: true
  command: cat /srv/page
platforms: [{name: linux}]
suites: [{name: web}]
