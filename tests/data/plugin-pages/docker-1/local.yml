driver: {image: "banquet/busybox:1", pull: never, remove_images: true}
# Port 8080 of the workstation can be in use, so the engine selects a port.
suites:
- name: db
- name: web
  driver: {ports: ["80"]}
verifier:
  name: shell
  remote_exec: true
  command: test ! -f /origin || echo "$KITCHEN_SUITE runs on $(cat /origin)"
