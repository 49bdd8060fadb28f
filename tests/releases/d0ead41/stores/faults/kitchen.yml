driver: sandbox
provisioner: dummy
platforms: [{name: p}]
suites: [{name: a}, {name: b}, {name: c}]
multisuites: [{name: pair, steps: [converge a b c]}]
