# yaml-language-server: $schema=.kitchen/schema.json
# (`kitchen schema > .kitchen/schema.json` makes that file.)
# Every key that this version knows, with what it means. The file is valid: `kitchen list` reads it.
# Values are examples; what is commented out excludes something else.
---
# --- Plugins for all instances. `driver: NAME` is short for `driver: {name: NAME}`. A platform or a
# --- suite may say otherwise; maps are merged deeply, lists replaced, the suite's word is last.

kitchen:
  gate: false               # true: a weak or flaky pass fails, as with `test --gate`
  step_timeout: 1h          # of a step without `timeout`; default: no limit
  destroy_timeout: 15m      # of a driver that destroys a machine; default: 15m

# compose: compose.yaml     # its services are suites: docs/reference/compose.md. Or, also on a platform:
# compose: {files: [compose.yaml], profiles: [debug], env_file: test.env, environment: {TAG: "2"}}
# compose: {mounts: private, shared: [./reports], ports: publish, restart: until-healthy, health: direct, volumes: memory}   # docs/reference/compose-copy.md

driver:
  name: sandbox             # sandbox, docker, qemu, metal, vagrant, openstack, terraform, kubernetes, proxy, exec, dummy
  # volumes: [/var/lib/db]  # directories that `recreate` keeps

transport:
  name: sandbox             # not needed: each driver here brings its own

provisioner:
  name: shell               # shell, dummy
  script: bootstrap.sh      # default: bootstrap.sh, where there is one
  # command: echo hello     # instead of a script
  arguments: [--fast]       # for the script
  data_path: data           # file or directory, arrives as ROOT_PATH/data
  root_path: /tmp/kitchen   # where all of it is put
  sudo: true                # where the connection's user is not root
  sudo_command: sudo -E
  command_prefix: nice      # before the command
  environment: {STAGE: test}
  downloads:                # files of the instance to fetch afterwards
    /var/log/app.log: logs/
  retry_on_exit_code: [35, 213]
  max_retries: 1
  wait_for_retry: 30        # seconds
  http_proxy: http://proxy.example:3128
  https_proxy: http://proxy.example:3128
  ftp_proxy: http://proxy.example:3128

verifier:
  name: shell               # busser (the default), bats, serverspec, testinfra, inspec, goss, pester, dummy
  command: test/check {{peers.web1.ports.8080}}
  # junit: out/report.xml   # reports that it writes: each test in them is a case
  # tap: true               # or what it prints is TAP
  environment: {STAGE: test}
  timeout: 600              # seconds, of any verifier; what hangs is ended, on the instance too
  remote_exec: false        # true: on the instance, not on the workstation
  live_stream: true
  sleep: 0                  # seconds before the command
  shellout_opts: {timeout: 600}

# --- Hooks: commands before and after each action. A string runs on the workstation.
lifecycle:
  pre_create: echo before create
  post_create:
  - local: echo on the workstation
    environment: {NOTE: hello}
    cwd: .
    user: root
  - remote: echo on the instance
    skippable: true         # not reachable: a warning
    includes: [host]        # platforms; or excludes
  pre_converge: []
  post_converge: []
  pre_setup: []
  post_setup: []
  pre_verify: []
  post_verify: []
  pre_destroy: []
  post_destroy: []
  finally_converge: echo whatever happened   # also finally_create, _setup, _verify, _destroy

# --- What is written of runs, beside their record in .kitchen/runs: docs/reference/record.md.
report:
  junit: build/junit.xml    # after each run; --junit says otherwise
  html: build/report.html   # one file that needs nothing else; --html says otherwise
  record: true              # false: no record, nothing to show again
  keep_runs: 30             # records that stay; those of runs that go on always do
  keep_days: 30
  keep_mb: 4000             # of all records together; the oldest go first
  logs_mb: 2000             # of the full, compressed log files of a run; the oldest go first

# --- Keys and variables whose values are never shown, beside those whose names say so (password,
# API_TOKEN, DB_PASS, …): docs/reference/security.md.
secrets: [LICENCE, HOUSE_NUMBER]

# --- Settings of `kitchen explore`: docs/reference/explore.md.
explore:
  prepare: ./seed           # once on new machines
  check: ./smoke            # or url: http://localhost:8080/; default: the verify steps
  # write: ./order          # these two find lost and doubled work: docs/reference/work.md
  # read: [./list-charges, ./list-parcels]
  # from: client            # the member that runs these commands
  check_timeout: 60s
  budget: 15m
  fail_fast: false
  seed: 1
  # concurrency: 1          # or auto; by default, auto where the copies do not disturb each other
  fail_on: any              # or damage; by default, a delay fails only if `rules` has its limit
  start_timeout: 5m
  damage_after: 2m
  # only: [db]
  # experiments: [kill, cut web > db]
  # upgrade_from: v1.4.0    # tests the upgrade from this release: docs/reference/releases.md
  # upgrade_command: ./deploy
  # entrance: [lb]          # these two are measured by default
  # replicas: {web: [blue, green]}
  rules: {recovers: 30s, returns: 60s, answers: 15s, fails_over: 10s, stops: true, keeps: 30s, once: 1s, agrees: 30s}
  accept: [{rule: recovers, member: db, fault: recreate}]
# In another file, such as a reproducer:
# based_on: {file: kitchen.yml, multisuite: shop, platform: debian-12, setup: [converge db], steps: [reboot db]}
# reproducer_format: 1

# --- Your own faults: docs/reference/faults.md.
faults:
  read_only:
    set: mount -o remount,ro /data
    undo: mount -o remount,rw /data
    needs: mountpoint /data # before `set`
    check: "! touch /data/x"  # after `set`
    local: false            # true: on the workstation
    timeout: 60s

# --- What is kept for the next run: docs/guides/loop.md.
reuse: false                # true, or {for: 8h}: as if `--reuse` were given
snapshots: {keep: 3, for: 7d, bytes: 10GB}  # for each cluster; unless written, they cover only checkpoints

# --- A suite on a platform is an instance.
platforms:
- name: host                # machines out of Linux namespaces
  driver:
    rootfs: host            # the workstation's own root under a writable layer; or a directory,
                            # or a tar archive
    internet: false         # true: a way out, but not to the workstation itself; or
                            # {allow: ["192.168.7.5:8080"]}, ADDRESS[/BITS][:PORT]
    # hostname: web         # default: the instance's name
    stop_timeout: 10        # seconds between TERM and KILL
  transport:
    username: root          # whom commands run as

- name: debian-12           # containers
  driver:
    name: docker
    image: debian:12        # default: made from the platform's name
    # dockerfile: Dockerfile  # build it instead; once for all members that use it
    # remove_images: true   # destroy removes what was built
    pull: missing           # missing, always, never
    platform: linux/amd64
    hostname: web
    ports: ["8080:80"]      # on 127.0.0.1; "0.0.0.0:8080:80" admits other hosts
    env: {STAGE: test}
    run_command: sleep infinity
    # entrypoint: /sbin/init
    # systemd: true         # boot systemd as the first process; leave run_command out
    # prepare: true         # install sudo, sshd and curl and add a user, as kitchen-docker does
    cap_add: [NET_ADMIN]
    cap_drop: [MKNOD]
    privileged: false
    security_opt: [no-new-privileges]
    tmpfs: {/run: ""}
    volume: ["data:/data"]
    # network: existing     # default in a cluster: a network of its own
    dns: [192.0.2.53]
    memory: 256m
    cpus: 0.5
    # socket: unix:///var/run/docker.sock
  transport:
    name: docker

# - name: debian-13         # virtual machines; kitchen help qemu
#   driver: {name: qemu, memory: 2G, cpus: 2, internet: true}

# - name: ubuntu-22.04      # machines of Vagrant; kitchen help vagrant
#   driver:
#     name: vagrant
#     provider: virtualbox  # libvirt, docker, vmware_desktop, parallels, hyperv
#     box: bento/ubuntu-22.04     # default: from the platform's name
#     customize: {memory: 1024, cpus: 2}

# - name: windows-2022      # docs/reference/windows.md; kitchen help winrm
#   transport: {name: winrm, username: Administrator, elevated: true}
#   verifier: pester

suites:
- name: db
  roles: [store]            # seen by peers
  start: /srv/db/start      # after a start, a reboot or a restore of the machine
  ready: {port: 5432}       # the keys of a wait step; `wait db` alone waits for this
  process: postgres         # for `process: true` of a fault
  collect: [/var/log/db]    # stored after a failure; also {unit: db} and {command: ss -tln}
- name: web1
  roles: [web]
  includes: [host]          # platforms; or excludes
  provisioner:
    script: web.sh
- name: web2
  roles: [web]
  excludes: [debian-12]
  # count: 3                     # makes web1, web2 and web3 of a suite `web`
  # attributes: {version: 1}     # for provisioners that take them; shell does not
  # run_list: ["recipe[web]"]

# --- Configuration tools; all keys are in the plugins' READMEs (plugins/chef, ansible, puppet, salt).
- name: cookbook
  includes: [debian-12]
  provisioner:
    name: chef_infra        # chef_zero, chef_solo, chef_apply, cinc_infra, …, dokken
    product_name: cinc      # default: chef
    product_version: 18     # default: the latest
    channel: stable
    install_strategy: once  # always, skip
    # chef_omnibus_url: https://mirror.example/install.sh
    # policyfile_path: Policyfile.rb  # default: Policyfile.rb, Berksfile, cookbooks/, metadata.rb
    data_bags_path: test/data_bags
    roles_path: test/roles
    client_rb: {environment: test, ssl_verify_mode: ":verify_none"}
    multiple_converge: 2
    enforce_idempotency: true  # the second converge must update nothing
    deprecations_as_errors: true
  run_list: ["recipe[shop]"]
  attributes: {shop: {port: 8080}}
- name: playbook
  includes: [debian-12]
  provisioner:
    name: ansible_playbook  # or ansible_push
    run_from: instance      # or workstation
    playbook: site.yml      # default: default.yml
    roles_path: roles
    hosts: [webservers]     # groups of the inventory, besides suite and roles
    extra_vars: {port: 8080}
    tags: [web]
    ansible_verbose: true
    ansible_verbosity: 2
    require_ansible_repo: true  # installs Ansible where it is missing
- name: manifest
  includes: [debian-12]
  provisioner:
    name: puppet_apply
    require_puppet_collections: false  # the distribution's Puppet
    manifests_path: manifests
    manifest: site.pp
    modules_path: modules
    hiera_data_path: hiera
    custom_facts: {port: 8080}
- name: states
  includes: [debian-12]
  provisioner:
    name: salt_solo
    salt_install: distrib   # bootstrap, pip, apt, yum, ppa, distrib, none
    formula: web
    state_top: {base: {"*": [web]}}
    pillars: {top.sls: {base: {"*": [web]}}, web.sls: {port: 8080}}
    grains: {role: web}

# --- A multisuite on a platform is a cluster: docs/reference/multisuites.md. `supersuites` is the same key.
# Its keys `platforms` and `combinations` put the members on different platforms: docs/reference/combinations.md.
multisuites:
- name: app
  suites: [db, web1, web2]  # the members; default: the suites that the steps name
  includes: [host]          # platforms; or excludes
  create:
    retries: 2              # a member that does not come up is made anew so often,
    recover: reboot         # after a reboot was tried
  roles:                    # asked for when a fault needs them
    leader: {command: test -e /run/leader}
  steps:
  - converge db             # create, converge, setup, verify, destroy
  - step: wait db
    port: 5432              # or one of the following
    timeout: 60s
    interval: 500ms
  - step: wait db
    command: test -e /tmp/ready
  - step: wait db
    file: /tmp/ready
  - step: wait db
    log: {file: /var/log/db.log, matches: ready to accept}
  - step: wait web1
    http: :8080/health      # or a whole URL; any status below 400 will do
  - step: wait web1
    http: {url: ":8080/health", status: 200, body: ^ok}  # https: also `ca_file` or `insecure`
  - name: both web members  # a block has a step's options
    timeout: 10m
    concurrent:
    - converge web1
    - step: converge web2
      retries: 2
      retry_wait: 5s
  - step: converge web2     # any other key holds for this action alone
    provisioner_config: {script: upgrade.sh}
    idempotent: false       # true: fails unless nothing was changed
                            # {files: true, except: [/srv/data]}: compares the files to see that
  - step: exec web1
    command: uptime
    environment: {LANG: C}
    expect: {exit_code: 0, contains: load, matches: 'load average: \d', not_contains: error, not_matches: '^$'}
  # A step can name several suites, a pattern or a role: `converge db1 db2`, `verify role:web`.
  # Expressions: {{peers.SUITE.FACT}}, {{instance.FACT}}, {{cluster.name}}, {{suite.name}},
  # {{platform.name}}; facts are suite, instance, platform, hostname, address, roles. All other
  # double braces are passed on as they are; \{{peers… writes these.
  - step: run               # on the workstation
    command: curl --fail http://{{peers.web1.ports.8080}}/
    cwd: .
    environment: {DATABASE: "{{peers.db.ports.5432}}"}
    reads: [test/data]      # files that it depends on, for `--reuse` and `watch`
    reuse: true             # false: it always runs
    checkpoint: true        # `--reuse` can go on from here
  - snapshot installed      # the disks of all members
  - restore installed
  - sleep 2s
  - approve go on?          # waits for a person: docs/reference/serve.md
  - step: verify web1
    name: smoke             # a label; tests in a directory of this name are preferred: docs/reference/tests.md
    allow_empty: true       # no test is no failure
    verifier: {command: test/smoke}  # or a name; verifier_config is the same
    allow_failure: true     # a failure is a warning
    accept_warnings: [flaky]  # codes of weak passes that are fine here
    mutate: false           # `test --mutate` does not leave this step out
    includes: [host]        # platforms; or excludes
  - destroy db
  - step: verify web2
    expect_failure: true    # the step must fail; better with its reason: {exit_code, contains, matches}
  - create db               # scale-out, or anew
  # --- Faults: undone at the end of the run, whatever it came to.
  - stop web1               # stop, start, kill, reboot, pause, resume
  - {step: start web1, wait: false}       # does not wait for `ready`
  - {step: reboot web1, graceful: true}   # fails if a process needs SIGKILL
  - {step: kill db, silent: true, new_address: true, for: 1s}
  - recreate web2           # a new machine with the same volumes
  - step: pause web         # suites, patterns (web*) or roles
    for: 500ms              # then undone; the step ends then
  - step: partition web1 web2 | db
    for: 2s
  - step: drop web2
    percent: 30             # of the packets from and to its peers
  - step: delay web2 > db   # one direction; also web2 | db, or web2 and all peers
    by: 100ms
    jitter: 10ms
    port: 5432              # every network fault takes one or several
  - {step: duplicate db, percent: 5}  # also reorder and corrupt
  - partition role:leader > rest  # one way; also any:web*, minority:, half:, majority:, all
  - {step: limit db, rate: 100KB}
  - reset db
  - dns db
  - {step: kill db, process: true, signal: TERM}
  - {step: clock db, by: 90s, strobe: 1s}
  - {step: fill db, path: /data, free: 1MB}
  # - {step: fill-volumes db, for: 5s}   # for Compose
  # - sweep: {write: ./order, read: ./list-orders, clients: web1, servers: db, faults: [cut, hold], hold: 10s}
  - {step: stress db, cpu: 2, memory: 200MB}
  - read_only db
  - heal                    # all but power; or heal SUITE
  - {step: fetch db, path: /etc/db}
  - during:                 # docs/reference/workloads.md
      workload: {command: /srv/writer, from: web2, grace: 10s, check_timeout: 60s}
      check: set            # counter, queue, register, {list-append: LEVEL}, or {command: …}
    steps:
    - reboot db
  - name: nothing is lost when a member dies
    during:
      heartbeat:
        http: "http://{{peers.web2.address}}:8080/"  # or {url, method, status, body}
        # tcp: "{{peers.web2.address}}:8080"         # or
        # exec: test/ask                             # a command that exits with 0
        from: db              # who asks; default: the workstation
        every: 50ms
        count: 200            # default: until the steps have ended
        timeout: 2s
        concurrency: 1000     # unanswered at once
        allow_failures: 0
        max_outage: 1s
        max_latency: 500ms    # of 99 in 100
    steps:
    - kill web1
    - verify web2
  - chaos:                    # faults by chance
      faults: [kill, pause, partition]
      members: [web1, web2]   # default: all
      every: 10s
      for: 2m
      fault_for: 5s           # default: by chance
      seed: 42                # the same seed gives the same schedule
      min_in_service: 1
  - name: verify under load
    during:                 # a step or a list of them: ended with the steps below
      step: exec db
      command: sleep 600
    steps:                  # one after another
    - step: verify web1
      repeat: 3             # all rounds must pass
      until: failure        # the first that fails is the last
  - rolling:
      step: converge web*
      max_unavailable: 1    # members at once
      wait: {port: 8080}    # as in a wait step, before the next one
      provisioner_config: {script: upgrade.sh}
  - rolling:
      over: role:web
      steps: ["reboot {{member.suite}}"]
      before: [sleep 1s]    # in each turn
      after: [sleep 1s]
      canary: 1
      min_in_service: 1
      on_failure: back      # or stop
      back: ["converge {{member.suite}}"]
- name: app-without-db
  extends: app              # its steps run first, on machines of this multisuite
  steps:
  - stop db
  - verify web2
