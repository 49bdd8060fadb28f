# After a power cut of store that closes no connection, the check still fails 3s later.
# A common cause: a client keeps a dead connection, or data was only in memory.
# Run this test in the project: KITCHEN_YAML=.kitchen/explore/recovers-silent-kill-store.yml kitchen test --destroy=always
based_on:
  file: kitchen.yml
  multisuite: shop
  platform: host
  after: 3  # so many of its steps run first
  steps:
  # The cluster works.
  - probe: {verify: true, within: 3s, count: 3}
  # The fault: a power cut of store that closes no connection.
  - {step: kill store, silent: true}
  - sleep 2s
  - {step: start store, wait: false}
  # Rule `recovers`: the check passes steadily within 3s.
  - probe: {verify: true, within: 3s, count: 10, for: 5s, limit: 16s, allow_hangs: true}
