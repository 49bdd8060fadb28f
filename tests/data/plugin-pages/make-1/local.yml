driver: sandbox
platforms: [{name: linux}]
suites: [{name: web}]
