//! The declarations of the faults and of `chaos`. `fault` parses them.

use crate::config::key::{Key, key, keys};
use crate::matrix::action::form::Form;

const FOR: Key = key! {
    /// Duration of the fault. Then it is undone, and the step ends.
    for: DURATION, default "until the run ends"
};

const PERCENT: Key = key! {
    /// Percentage of the packets, above 0 and up to 100.
    percent: TEXT_OR_NUMBER
};

const PROCESS: Key = key! {
    /// A regular expression for the processes, or `true` for the `process` of the suite.
    process: SCALAR, default "the whole machine"
};

pub(super) const STOP: Form = Form {
    meaning: "Shuts members down in order.",
    declared_keys: keys! { FOR; },
    example: "- stop web1\n- start web1",
    ..Form::fault("stop MEMBERS")
};

pub(super) const START: Form = Form {
    meaning: "Switches members on, and waits until they are reachable and `ready`.",
    example: "- kill web1\n- start web1",
    ..Form::fault("start MEMBERS")
};

pub(super) const KILL: Form = Form {
    meaning: "Cuts the power of members. With `process`, it kills only these processes.",
    declared_keys: keys! {
        FOR; PROCESS;
        /// KILL, TERM, INT, QUIT, ABRT, SEGV, HUP, USR1 or USR2, for `process`. `SIGTERM` and `15`
        /// also work.
        signal: TEXT_OR_NUMBER, default "KILL";
    },
    example: "- kill web1\n- verify web2",
    ..Form::fault("kill MEMBERS")
};

pub(super) const REBOOT: Form = Form {
    meaning: "Restarts members, and waits until they are reachable and `ready`.",
    example: "- reboot web1",
    ..Form::fault("reboot MEMBERS")
};

pub(super) const PAUSE: Form = Form {
    meaning: "Freezes members, or only a `process`: connections stay open, but nothing answers.",
    declared_keys: keys! { FOR; PROCESS; },
    example: "- step: pause web*\n  for: 500ms",
    ..Form::fault("pause MEMBERS")
};

pub(super) const RESUME: Form = Form {
    meaning: "Continues members that `pause` froze.",
    example: "- pause web1\n- resume web1",
    ..Form::fault("resume MEMBERS")
};

pub(super) const PARTITION: Form = Form {
    meaning: "Blocks the network between the groups. `A > B` blocks only one direction.",
    declared_keys: keys! { FOR; },
    example: "- step: partition db | web1 web2\n  for: 5s",
    ..Form::fault("partition MEMBERS | MEMBERS")
};

pub(super) const HEAL: Form = Form {
    meaning: "Undoes all faults but those of power, or those of these members.",
    example: "- partition web1 | web2\n- heal",
    ..Form::fault("heal [MEMBERS]")
};

pub(super) const DELAY: Form = Form {
    meaning: "Delays the packets that members send to their peers.",
    declared_keys: keys! {
        /// Length of the delay.
        by: DURATION;
        /// How much the delay varies between packets.
        jitter: DURATION, default "0";
        FOR;
    },
    example: "- step: delay db\n  by: 100ms\n  jitter: 10ms",
    needs: Some("by: 100ms"),
    ..Form::fault("delay MEMBERS")
};

pub(super) const DROP: Form = Form {
    meaning: "Loses packets between members and their peers, or only `A | B` or `A > B`.",
    declared_keys: keys! { PERCENT; FOR; },
    example: "- step: drop db\n  percent: 30",
    needs: Some("percent: 30"),
    ..Form::fault("drop MEMBERS")
};

pub(super) const DUPLICATE: Form = Form {
    meaning: "Sends packets to peers twice.",
    declared_keys: keys! { PERCENT; FOR; },
    example: "- {step: duplicate db, percent: 10, for: 5s}",
    needs: Some("percent: 10"),
    ..Form::fault("duplicate MEMBERS")
};

pub(super) const REORDER: Form = Form {
    meaning: "Lets packets to peers overtake others.",
    declared_keys: keys! { PERCENT; FOR; },
    example: "- {step: reorder db, percent: 10, for: 5s}",
    needs: Some("percent: 10"),
    ..Form::fault("reorder MEMBERS")
};

pub(super) const CORRUPT: Form = Form {
    meaning: "Changes one bit in packets to peers.",
    declared_keys: keys! { PERCENT; FOR; },
    example: "- {step: corrupt db, percent: 10, for: 5s}",
    needs: Some("percent: 10"),
    ..Form::fault("corrupt MEMBERS")
};

pub(super) const LIMIT: Form = Form {
    meaning: "Limits the speed of each link between members and their peers.",
    declared_keys: keys! {
        /// Bytes a second in each direction, such as `100KB`.
        rate: TEXT_OR_NUMBER;
        FOR;
    },
    example: "- {step: limit db, rate: 100KB, for: 5s}",
    needs: Some("rate: 100KB"),
    ..Form::fault("limit MEMBERS")
};

pub(super) const RESET: Form = Form {
    meaning: "Resets TCP connections between members and their peers, old and new ones.",
    declared_keys: keys! { FOR; },
    example: "- {step: reset db, for: 5s}",
    ..Form::fault("reset MEMBERS")
};

pub(super) const DNS: Form = Form {
    meaning: "Withholds the answers of name servers. The names of members still resolve.",
    declared_keys: keys! { FOR; },
    example: "- {step: dns db, for: 5s}",
    ..Form::fault("dns MEMBERS")
};

pub(super) const CLOCK: Form = Form {
    meaning: "Moves the clock of members.",
    declared_keys: keys! {
        /// Length of the jump (`90s`, `-2h`).
        by: DURATION;
        /// The clock jumps back and forth at this interval.
        strobe: DURATION, default "it jumps once";
        FOR;
    },
    example: "- {step: clock db, by: 90s, for: 5s}",
    needs: Some("by: 90s"),
    ..Form::fault("clock MEMBERS")
};

pub(super) const FILL: Form = Form {
    meaning: "Fills a disk of members.",
    declared_keys: keys! {
        /// A directory on the disk.
        path: Titled("text", &NAMES);
        /// Bytes that stay free, such as `1MB`.
        free: TEXT_OR_NUMBER, default "0";
        FOR;
    },
    example: "- {step: fill db, path: /data, for: 5s}",
    needs: Some("path: /data"),
    ..Form::fault("fill MEMBERS")
};

pub(super) const STRESS: Form = Form {
    meaning: "Takes processor time and memory from members.",
    declared_keys: keys! {
        /// Number of busy processes.
        cpu: U16, default "1; with `memory` 0";
        /// Bytes of memory that it takes, such as `200MB`.
        memory: TEXT_OR_NUMBER, default "0";
        FOR;
    },
    example: "- {step: stress db, for: 5s}",
    ..Form::fault("stress MEMBERS")
};

pub(super) const DISK: Form = Form {
    meaning: "Makes the disk of members slow, or lets it fail. Needs the driver `qemu`.",
    declared_keys: keys! {
        /// Requests a second.
        iops: Count;
        /// Bytes a second, such as `1MB`.
        rate: TEXT_OR_NUMBER;
        /// The requests that fail with an I/O error: `writes` or `all`.
        errors: Titled("text", &Either(&[Word("writes"), Word("all")]));
        FOR;
    },
    example: "- {step: disk db, iops: 10, for: 5s}",
    needs: Some("iops: 10"),
    ..Form::fault("disk MEMBERS")
};

pub(super) const FAULT: Form = Form {
    usage: "",
    declared_keys: keys! { FOR; },
    ..Form::fault("fault")
};

pub(super) const CHAOS: Form = Form {
    meaning: "Sets random faults and undoes them. The same seed gives the same schedule, and \
              `kitchen plan` prints it. The keys of the faults stand beside `faults`.",
    example: "- chaos: {faults: [kill, pause], members: [web*], every: 10s, for: 2m, min_in_service: 1}",
    block_keys: keys! {
        /// Sets random faults.
        chaos: Named("Chaos", &Object(CHAOS_KEYS));
    },
    ..Form::fault("chaos: {…}")
};

const CHAOS_KEYS: &[Key] = keys! {
    /// The faults: `reboot`, each that takes `for`, and your own. `{fault: kill, process: true}`
    /// has its own keys.
    faults: Either(&[Text, List(&Any)]), required;
    /// Suites, patterns and roles that can get a fault.
    members: NAMES, default "all";
    /// Time between two faults.
    every: DURATION, default "10s";
    /// Duration of the whole step.
    for: DURATION, required;
    /// Duration of a fault.
    fault_for: DURATION, default "random, from half of `every` to one and a half";
    /// The same seed gives the same schedule.
    seed: Integer, default "1";
    /// Number of members that are `ready` and have no fault.
    min_in_service: U16, default "1";
};

/// A map in `faults` of `chaos`, without the keys of its fault.
pub(super) const CHAOS_FAULT_KEYS: &[Key] = keys! {
    /// The word of the fault.
    fault: Text, required;
};
