driver:
  name: docker
  image: banquet/debian-ssh:1
  pull: never
transport: {name: docker, username: kitchen}
platforms: [{name: linux}]
suites: [{name: web}]
