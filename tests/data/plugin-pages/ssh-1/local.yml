driver:
  name: docker
  image: banquet/debian-ssh:1
  pull: never
  run_command: sh -c "useradd -m ubuntu && exec /usr/sbin/sshd -D -e"
  volumes: <%= ENV["HOME"] %>/.ssh/lab.pub:/etc/ssh/keys/ubuntu:ro
lifecycle:
  pre_create: mkdir -p ~/.ssh && ssh-keygen -q -t ed25519 -N "" -f ~/.ssh/lab
verifier:
  name: shell
  remote_exec: true
  command: echo "$(id -un) on port ${SSH_CONNECTION##* }"
platforms: [{name: linux}]
suites: [{name: web}]
