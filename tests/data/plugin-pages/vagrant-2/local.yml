driver:
  customize: {image: "banquet/debian-vagrant:1"}
verifier:
  name: shell
  remote_exec: true
  command: echo "logged in as $(id -un)"
platforms: [{name: linux}]
suites: [{name: web}]
