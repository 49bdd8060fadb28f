driver:
  name: docker
  image: banquet/debian-ssh:1
  pull: never
  run_command: ""
  volumes: <%= ENV["HOME"] %>/.ssh/lab.pub:/etc/ssh/keys/kitchen:ro
lifecycle:
  pre_create: mkdir -p ~/.ssh && ssh-keygen -q -t ed25519 -N "" -f ~/.ssh/lab
transport: {name: ssh, username: kitchen, ssh_key: ~/.ssh/lab}
verifier:
  name: shell
  remote_exec: true
  command: cat /tmp/greeting
platforms: [{name: linux}]
suites: [{name: web}]
