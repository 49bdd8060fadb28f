# Each suite is one machine.
suites:
  - name: server
    provisioner:                     # configures the machine: this is called a converge
      name: shell
      command: mkdir -p /srv && echo hello > /srv/page
  - name: client
    verifier:                        # runs the tests
      name: shell
      remote_exec: true              # on the machine, not on the workstation
      command: getent hosts server   # machines find each other by the names of their suites

# A multisuite joins the machines into a cluster, and lists the steps of the test.
multisuites:
  - name: hello
    steps:
      - converge server
      - step: wait server
        file: /srv/page
      - verify client
