driver: {dockerfile: Dockerfile, pull: never, remove_images: true}
verifier:
  name: shell
  remote_exec: true
  command: grep "/run/lock tmpfs" /proc/mounts && echo "version $(cat /version), $(ulimit -Hn) files"
platforms: [{name: linux}]
suites: [{name: web}]
