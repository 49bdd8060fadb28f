# The hosts do not exist, so the dummy transport answers for them.
transport: dummy
verifier:
  name: shell
  command: echo "$KITCHEN_USERNAME@$KITCHEN_HOSTNAME"
driver: {lease_directory: leases}
platforms: [{name: linux}]
suites: [{name: web}]
