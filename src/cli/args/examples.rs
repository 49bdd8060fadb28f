//! Examples below the help on a command: what people type, and what for.

pub const ALL: &str = "
Examples:
  kitchen test                     test everything
  kitchen test web-debian-12       one cluster or instance
  kitchen test 'web-.*' -c 4       all that match, four at once
  kitchen test --destroy=never     keep the machines, then:
  kitchen test --no-recreate --resume
                                   go on at the failed step; not in a gate
  kitchen -C path/to/project list

Exit codes: `kitchen help exit-codes`.";

pub const TEST: &str = "\
Examples:
  kitchen test                            everything; removes the machines that passed
  kitchen test shop-debian-12 --destroy=never
                                          keep the machines, to look at them
  kitchen test --hold=10m                 look around at the first failure
  kitchen test --no-recreate --resume     go on at the step that failed
  kitchen test --reuse                    skip steps whose inputs have not changed
  kitchen test shop --from 3 --until failover
                                          some of a cluster's steps
  kitchen test -c 4 --gate --junit junit.xml --html report.html
                                          for a build server

A gate runs all steps, so it refuses the examples that skip some: `kitchen help gate`.
Steps: `kitchen help steps`. Exit codes: `kitchen help exit-codes`.";

pub const PLAN: &str = "\
Examples:
  kitchen plan shop                  members, phases, steps, and where each value was written
  kitchen plan shop --for converge   the plan of another command than `test`
  kitchen plan --from 3              as `test --from 3` would begin";

pub const REPORT: &str = "\
Examples:
  kitchen report                     the newest run: what failed, with its last output
  kitchen report 0c5f -f junit       an earlier one, by the beginning of its id
  kitchen report -f html -o report.html";

pub const LIST: &str = "\
Examples:
  kitchen list                 clusters, or instances if there are none
  kitchen list --bare 'web.*'  names only, for scripts
  kitchen list --json --live   what the machines are doing now, for programs";

pub const DIAGNOSE: &str = "\
Examples:
  kitchen diagnose web-debian-12   one instance: every setting with its default
  kitchen diagnose --all           files and plugins as well, for a bug report
  kitchen diagnose --loader --no-instances
                                   the files, rendered and merged";

/// `create`, `converge`, `setup`, `verify`, `destroy`.
pub const ACT: &str = "\
The order of the actions is create, converge, setup, verify. On an instance, the missing actions
before this one run first. If the instance has had this action already, only this one runs again.

Examples:
  kitchen converge web-debian-12     one cluster or instance
  kitchen converge 'web|db' -c 4     all that match, four at once
  kitchen converge -c                all, at once

Exit codes: `kitchen help exit-codes`.";

pub const GC: &str = "\
Examples:
  kitchen gc                           the leftovers, with reason and age; changes nothing
  kitchen gc --yes --older-than 6h     in a nightly job
  kitchen gc --json | jq '.things[] | select(.outcome == \"left\")'
The exit code is 0 even if there are leftovers. It is 20 if a driver of the configuration does not
answer, or if something cannot be removed.";

pub const LOGIN: &str = "\
Examples:
  kitchen login web-debian-12
  kitchen login web            if only one instance matches
The exit code is the shell's.";

pub const EXEC: &str = "\
Examples:
  kitchen exec web-debian-12 -c 'systemctl status nginx'
  kitchen exec shop -c 'getent hosts db'    on every existing member of a cluster
The exit code is 10 if the command fails on any machine.";

pub const DOCTOR: &str = "\
Examples:
  kitchen doctor         the first cluster or instance: tools, engines, states
  kitchen doctor --all   all of them
The exit code is 1 if it finds a problem.";

pub const VALIDATE: &str = "\
Examples:
  kitchen validate               each problem with its line, an excerpt and what to write
  kitchen validate --strict      for a pipeline: warnings fail as well
  kitchen validate --json        for editors
The exit code is 3 if there are errors. With `--strict`, warnings count too.";

pub const LOGS: &str = "\
Examples:
  kitchen logs web-debian-12 --level warn
  kitchen logs shop                  all members of a cluster
  kitchen logs web-debian-12 -f      follow a converge that runs in another terminal
  kitchen logs --all-sessions --format ndjson | jq .message";

pub const MIGRATE: &str = "\
Looks into rake and make tasks, shell scripts, pipelines and the README for `kitchen converge a`,
`kitchen converge b`, also in loops.

Example:
  kitchen migrate > proposal.yml
The exit code is 3 if the configuration has errors.";

pub const CONSOLE: &str = "\
At the prompt: `use NAME`, `steps`, `next`, `skip`, `continue`, `facts`, `exec [NAME] COMMAND`,
`login`, `quit`, and every other command of kitchen. Tab completes; lines are remembered in
.kitchen/console_history.

Examples:
  kitchen console shop
  printf 'next\\nfacts\\n' | kitchen console shop";

pub const INIT: &str = "\
Examples:
  kitchen init --cluster && kitchen test
  kitchen init --driver docker --provisioner shell
  kitchen init && kitchen validate && kitchen list";
