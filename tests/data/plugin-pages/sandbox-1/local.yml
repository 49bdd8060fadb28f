verifier:
  name: shell
  remote_exec: true
  command: cut -f 2 /proc/net/route | grep -qx 00000000 && echo "$(id -un) has a default route"
suites: [{name: web}]
