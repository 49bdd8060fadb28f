provisioner: dummy
verifier:
  name: shell
  remote_exec: true
  command: cat cleaned
platforms: [{name: linux}]
suites: [{name: web}]
