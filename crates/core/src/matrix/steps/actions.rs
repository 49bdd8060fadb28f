//! The one table of actions: who adds an action adds an entry here, and what [`Action`] needs of its
//! settings. Reader, plan, run, reports and `kitchen help steps` go by the entry; only how the run
//! does it stands in the run. What a key means is said where its schema is (`src/cli/commands/schema`).

use banquet_sdk::Power;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::super::fault::{Fault, Packets};
use super::super::kind::Kind;
use super::super::step::Action;
pub(super) use super::form::Line;
pub use super::form::{Effect, Form};
use super::form::{FAULT, PLAIN};
use super::{command, fault, snapshot, wait};

/// Makes the names of all actions and their table from one list.
macro_rules! actions {
    ($($kind:ident $form:tt)*) => {
        /// An action, a block of steps or a phase by its name, as events have it.
        #[derive(
            Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema,
        )]
        #[serde(rename_all = "snake_case")]
        #[allow(missing_docs, reason = "the entry says what each is")]
        pub enum ActionKind {
            $($kind,)*
        }

        /// The entries, in the order of [`ActionKind`].
        pub static ACTIONS: [Form; [$(ActionKind::$kind),*].len()] = [$(Form $form),*];
    };
}

actions! {
    Create {
        word: "create",
        usage: "create MEMBERS",
        meaning: "Creates the member. If this is the first step of its suite, the member is not \
                  created with the rest of the cluster (scale-out). After a `destroy`, it is \
                  created again. All members then learn about it.",
        example: "- create web2\n- converge web2",
        line: Some(Line::Suite(|_, _| Ok(Action::Create))),
        doing: Some("Creating"),
        done: Some("created"),
        group: "create",
        ..PLAIN
    }
    Converge {
        word: "converge",
        usage: "converge MEMBERS",
        meaning: "Runs the provisioner. Every other key is a setting of the provisioner \
                  for this step; `attributes` and `run_list` are those of Chef.",
        keys: &[
            "idempotent",
            "provisioner",
            "provisioner_config",
            "transport",
        ],
        example: "- converge web1\n- step: converge web1\n  idempotent: true",
        line: Some(Line::Suite(|_, _| Ok(Action::Converge))),
        plugins: &[Kind::Provisioner, Kind::Transport],
        doing: Some("Converging"),
        done: Some("converged"),
        group: "converge",
        ..PLAIN
    }
    Setup {
        word: "setup",
        usage: "setup MEMBERS",
        meaning: "Prepares the member for its verifier. `verify` does this too, if necessary.",
        keys: &["verifier", "verifier_config", "transport"],
        example: "- setup web1",
        line: Some(Line::Suite(|_, _| Ok(Action::Setup))),
        plugins: &[Kind::Verifier, Kind::Transport],
        doing: Some("Setting up"),
        done: Some("set up"),
        group: "verify",
        ..PLAIN
    }
    Verify {
        word: "verify",
        usage: "verify MEMBERS",
        meaning: "Runs the verifier; never converges. Every other key is a setting of the \
                  verifier for this step.",
        keys: &[
            "tests_dir",
            "allow_empty",
            "verifier",
            "verifier_config",
            "transport",
        ],
        example: "- step: verify web1\n  name: smoke\n  retries: 2",
        line: Some(Line::Suite(|_, _| Ok(Action::Verify))),
        plugins: &[Kind::Verifier, Kind::Transport],
        effect: Effect::Checks,
        doing: Some("Verifying"),
        done: Some("verified"),
        group: "verify",
        ..PLAIN
    }
    Destroy {
        word: "destroy",
        usage: "destroy MEMBERS",
        meaning: "Removes the member, for a failover test. Its peers notice this only on the \
                  network.",
        example: "- destroy db\n- step: verify web1\n  expect_failure: true",
        line: Some(Line::Suite(|_, _| Ok(Action::Destroy))),
        effect: Effect::Removes,
        doing: Some("Destroying"),
        done: Some("destroyed"),
        group: "destroy",
        ..PLAIN
    }
    Exec {
        word: "exec",
        usage: "exec MEMBERS",
        meaning: "Runs a command on the member. Every other key is a setting of the \
                  transport for this step.",
        keys: &["command", "environment", "expect", "transport"],
        example: "- step: exec web1\n  command: uptime\n  expect: {exit_code: 0, matches: 'load average: \\d'}",
        needs: Some("command: COMMAND"),
        line: Some(Line::Suite(command::exec)),
        plugins: &[Kind::Transport],
        effect: Effect::Checks,
        group: "exec",
        ..PLAIN
    }
    Run {
        word: "run",
        usage: "run",
        meaning: "Runs a command on the workstation, which reaches the members. It must exit with 0.",
        keys: &["command", "cwd", "environment"],
        example: "- step: run\n  command: curl --fail http://{{peers.web1.address}}:8080/",
        needs: Some("command: COMMAND"),
        line: Some(Line::Alone(command::run)),
        effect: Effect::Checks,
        group: "exec",
        ..PLAIN
    }
    Wait {
        word: "wait",
        usage: "wait MEMBERS",
        meaning: "Waits until one of `port`, `http`, `command`, `file` and `log` holds; without \
                  one, until the suite is `ready`. Every other key \
                  is a setting of the transport for this step.",
        keys: &[
            "port",
            "http",
            "command",
            "file",
            "log",
            "interval",
            "transport",
        ],
        example: "- step: wait db\n  port: 5432\n  timeout: 30s\n- step: wait web1\n  http: {url: \":8080/health\", status: 200, body: ^ok}\n- step: wait db\n  log: {file: /var/log/db.log, matches: ready to accept}",
        needs: Some("port: 80"),
        line: Some(Line::Suite(wait::wait)),
        plugins: &[Kind::Transport],
        effect: Effect::Checks,
        group: "wait",
        ..PLAIN
    }
    Sleep {
        word: "sleep",
        usage: "sleep LENGTH",
        meaning: "Pauses for `500ms`, `2s` or `1m30s`. If you can name a condition, `wait` is \
                  faster and more reliable.",
        keys: &[],
        example: "- sleep 2s",
        line: Some(Line::Alone(wait::sleep)),
        group: "wait",
        ..PLAIN
    }
    Stop {
        word: "stop",
        usage: "stop MEMBERS",
        meaning: "Shuts members down in order. MEMBERS are suites, patterns (`web*`) or roles.",
        keys: &["for"],
        example: "- stop web1\n- start web1",
        line: Some(Line::Fault(|_| Ok(Fault::Power(Power::Stop)))),
        ..FAULT
    }
    Start {
        word: "start",
        usage: "start MEMBERS",
        meaning: "Switches members on, and waits until they are reachable and `ready`.",
        example: "- kill web1\n- start web1",
        line: Some(Line::Fault(|_| Ok(Fault::Power(Power::Start)))),
        ..FAULT
    }
    Kill {
        word: "kill",
        usage: "kill MEMBERS",
        meaning: "Cuts the power of members. With `process`, it kills only these processes.",
        keys: &["for", "process", "signal"],
        example: "- kill web1\n- verify web2",
        line: Some(Line::Fault(fault::kill)),
        ..FAULT
    }
    Reboot {
        word: "reboot",
        usage: "reboot MEMBERS",
        meaning: "Restarts members, and waits until they are reachable and `ready`.",
        example: "- reboot web1",
        line: Some(Line::Fault(|_| Ok(Fault::Power(Power::Reboot)))),
        ..FAULT
    }
    Pause {
        word: "pause",
        usage: "pause MEMBERS",
        meaning: "Freezes members, or only a `process`: connections stay open, but nothing answers.",
        keys: &["for", "process"],
        example: "- step: pause web*\n  for: 500ms",
        line: Some(Line::Fault(fault::pause)),
        ..FAULT
    }
    Resume {
        word: "resume",
        usage: "resume MEMBERS",
        meaning: "Continues members that `pause` froze.",
        example: "- pause web1\n- resume web1",
        line: Some(Line::Fault(|_| Ok(Fault::Power(Power::Resume)))),
        ..FAULT
    }
    Partition {
        word: "partition",
        usage: "partition MEMBERS | MEMBERS",
        meaning: "Blocks the network between the groups. `A > B` blocks only one direction.",
        keys: &["for"],
        example: "- step: partition db | web1 web2\n  for: 5s",
        line: Some(Line::Fault(|_| Ok(Fault::Partition))),
        ..FAULT
    }
    Heal {
        word: "heal",
        usage: "heal [MEMBERS]",
        meaning: "Undoes all faults but those of power, or those of these members.",
        example: "- partition web1 | web2\n- heal",
        line: Some(Line::Members(|_, _| Ok(Action::Heal))),
        ..FAULT
    }
    Delay {
        word: "delay",
        usage: "delay MEMBERS",
        meaning: "Delays the packets that members send to their peers.",
        keys: &["by", "jitter", "for"],
        example: "- step: delay db\n  by: 100ms\n  jitter: 10ms",
        needs: Some("by: 100ms"),
        line: Some(Line::Fault(fault::delay)),
        ..FAULT
    }
    Drop {
        word: "drop",
        usage: "drop MEMBERS",
        meaning: "Loses packets between members and their peers, or only `A | B` or `A > B`.",
        keys: &["percent", "for"],
        example: "- step: drop db\n  percent: 30",
        needs: Some("percent: 30"),
        line: Some(Line::Fault(fault::drop)),
        ..FAULT
    }
    Duplicate {
        word: "duplicate",
        usage: "duplicate MEMBERS",
        meaning: "Sends packets to peers twice.",
        keys: &["percent", "for"],
        example: "- {step: duplicate db, percent: 10, for: 5s}",
        needs: Some("percent: 10"),
        line: Some(Line::Fault(|keys| fault::some("duplicate", Packets::Duplicate, keys))),
        ..FAULT
    }
    Reorder {
        word: "reorder",
        usage: "reorder MEMBERS",
        meaning: "Lets packets to peers overtake others.",
        keys: &["percent", "for"],
        example: "- {step: reorder db, percent: 10, for: 5s}",
        needs: Some("percent: 10"),
        line: Some(Line::Fault(|keys| fault::some("reorder", Packets::Reorder, keys))),
        ..FAULT
    }
    Corrupt {
        word: "corrupt",
        usage: "corrupt MEMBERS",
        meaning: "Changes one bit in packets to peers.",
        keys: &["percent", "for"],
        example: "- {step: corrupt db, percent: 10, for: 5s}",
        needs: Some("percent: 10"),
        line: Some(Line::Fault(|keys| fault::some("corrupt", Packets::Corrupt, keys))),
        ..FAULT
    }
    Limit {
        word: "limit",
        usage: "limit MEMBERS",
        meaning: "Limits the speed of each link between members and their peers.",
        keys: &["rate", "for"],
        example: "- {step: limit db, rate: 100KB, for: 5s}",
        needs: Some("rate: 100KB"),
        line: Some(Line::Fault(fault::limit)),
        ..FAULT
    }
    Reset {
        word: "reset",
        usage: "reset MEMBERS",
        meaning: "Resets TCP connections between members and their peers, old and new ones.",
        keys: &["for"],
        example: "- {step: reset db, for: 5s}",
        line: Some(Line::Fault(|_| Ok(Fault::Packets(Packets::Reset)))),
        ..FAULT
    }
    Dns {
        word: "dns",
        usage: "dns MEMBERS",
        meaning: "Withholds the answers of name servers. The names of members still resolve.",
        keys: &["for"],
        example: "- {step: dns db, for: 5s}",
        line: Some(Line::Fault(|_| Ok(Fault::Packets(Packets::Dns)))),
        ..FAULT
    }
    Clock {
        word: "clock",
        usage: "clock MEMBERS",
        meaning: "Moves the clock of members.",
        keys: &["by", "strobe", "for"],
        example: "- {step: clock db, by: 90s, for: 5s}",
        needs: Some("by: 90s"),
        line: Some(Line::Fault(fault::clock)),
        ..FAULT
    }
    Fill {
        word: "fill",
        usage: "fill MEMBERS",
        meaning: "Fills a disk of members.",
        keys: &["path", "free", "for"],
        example: "- {step: fill db, path: /data, for: 5s}",
        needs: Some("path: /data"),
        line: Some(Line::Fault(fault::fill)),
        ..FAULT
    }
    Stress {
        word: "stress",
        usage: "stress MEMBERS",
        meaning: "Takes processor time and memory from members.",
        keys: &["cpu", "memory", "for"],
        example: "- {step: stress db, for: 5s}",
        line: Some(Line::Fault(fault::stress)),
        ..FAULT
    }
    Fault {
        word: "fault",
        keys: &["for"],
        ..FAULT
    }
    Fetch {
        word: "fetch",
        usage: "fetch MEMBERS",
        meaning: "Copies files and directories of the member to the files of the run.",
        keys: &["path", "transport"],
        example: "- {step: fetch db, path: /var/log/db}",
        needs: Some("path: /var/log"),
        line: Some(Line::Suite(command::fetch)),
        plugins: &[Kind::Transport],
        ..PLAIN
    }
    Snapshot {
        word: "snapshot",
        usage: "snapshot NAME",
        meaning: "Saves the disks of all members at one moment. It replaces a snapshot of this name.",
        example: "- converge web1\n- snapshot installed",
        line: Some(Line::Alone(|name, _| snapshot::name(name).map(Action::Snapshot))),
        group: "create",
        ..PLAIN
    }
    Restore {
        word: "restore",
        usage: "restore NAME",
        meaning: "Brings all members back to a snapshot, runs their `start`, and waits for `ready`.",
        example: "- snapshot clean\n- verify web1\n- restore clean",
        line: Some(Line::Alone(|name, _| snapshot::name(name).map(Action::Restore))),
        effect: Effect::Removes,
        group: "create",
        ..PLAIN
    }
    Gossip {
        word: "gossip",
        group: "create",
        ..PLAIN
    }
    LateGossip {
        word: "late_gossip",
        group: "create",
        ..PLAIN
    }
    Concurrent {
        word: "concurrent",
        usage: "concurrent: [STEP, …]",
        meaning: "Runs all steps at the same time. The block ends when all have ended, and fails \
                  if one fails.",
        example: "- name: both\n  timeout: 10m\n  concurrent:\n  - converge web1\n  - converge web2",
        ..PLAIN
    }
    Steps {
        word: "steps",
        usage: "steps: [STEP, …]",
        meaning: "Runs the steps one after another. The block ends at the first failure.",
        example: "- repeat: 3\n  steps:\n  - reboot web1\n  - verify web1",
        ..PLAIN
    }
    During {
        word: "during",
        usage: "during: STEP beside steps: [STEP, …]",
        meaning: "Runs a step, or a list of steps, while the other steps run, and ends with \
                  them. The block fails if either side fails.",
        keys: &["steps"],
        example: "- during:\n    heartbeat: {http: \"http://{{peers.web2.address}}/\", every: 50ms}\n  steps:\n  - kill web1\n  - verify web2",
        ..PLAIN
    }
    Rolling {
        word: "rolling",
        usage: "rolling: {step: ACTION MEMBERS}",
        meaning: "Runs the step for one member after another, and waits for each member before \
                  the next. The block ends at the first failure. Every other key belongs to the \
                  step.",
        example: "- rolling:\n    step: converge web*\n    max_unavailable: 1\n    wait: {port: 8080}",
        ..PLAIN
    }
    Heartbeat {
        word: "heartbeat",
        usage: "heartbeat: {…}",
        meaning: "Sends requests at fixed moments, and counts the lost ones. In `during`, it \
                  ends with the steps; elsewhere it needs a `count` or a `timeout`.",
        example: "- heartbeat: {tcp: \"{{peers.db.address}}:5432\", every: 100ms, count: 50, max_outage: 1s}",
        plugins: &[Kind::Transport],
        effect: Effect::Checks,
        group: "heartbeat",
        ..PLAIN
    }
    Workload {
        word: "workload",
        usage: "workload: {…} beside check: NAME",
        meaning: "Runs a client that prints its operations, and checks this history with `set`, \
                  `counter`, `queue`, `register` or `{command: …}`. In `during`, it ends with the steps.",
        example: "- during:\n    workload: {command: ./writer, from: web1}\n    check: set\n  steps:\n  - reboot db",
        plugins: &[Kind::Transport],
        effect: Effect::Checks,
        group: "heartbeat",
        ..PLAIN
    }
    Chaos {
        word: "chaos",
        usage: "chaos: {…}",
        meaning: "Sets random faults and undoes them. The same seed gives the same schedule, and \
                  `kitchen plan` prints it.",
        example: "- chaos: {faults: [kill, pause], members: [web*], every: 10s, for: 2m, min_in_service: 1}",
        ..FAULT
    }
}

/// The words with which a line can begin.
pub(super) fn words() -> Vec<&'static str> {
    let lines = ACTIONS.iter().filter(|form| form.is_line());
    lines.map(|form| form.word).collect()
}

#[cfg(test)]
mod tests;
