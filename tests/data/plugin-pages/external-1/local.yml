driver: exec
verifier: dummy
platforms: [{name: linux}]
suites: [{name: web}]
