driver:
  name: docker
  image: banquet/debian-tests:1
  pull: never
platforms: [{name: linux}]
suites: [{name: web}]
