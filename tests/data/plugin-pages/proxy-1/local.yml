# The hosts do not exist, so the dummy transport answers for them.
transport:
  name: dummy
  exec: {match: /usr/local/bin/reset-to-factory, stdout: the host is reset}
platforms: [{name: linux}]
suites: [{name: web}]
