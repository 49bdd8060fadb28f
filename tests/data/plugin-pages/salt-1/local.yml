driver:
  name: docker
  image: banquet/debian-salt:1
  pull: never
verifier:
  name: shell
  remote_exec: true
  command: cat /srv/web.conf
platforms: [{name: linux}]
suites: [{name: web}]
