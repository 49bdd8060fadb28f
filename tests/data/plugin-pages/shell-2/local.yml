driver: dummy
platforms: [{name: linux}]
suites: [{name: web}]
