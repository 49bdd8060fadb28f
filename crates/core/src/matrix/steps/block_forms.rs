//! The declarations of the blocks. `block` and `rolling` parse them.

use crate::config::key::{Key, keys};
use crate::matrix::action::form::Form;

pub(super) const CONCURRENT: Form = Form {
    meaning: "Runs all steps at the same time. The block ends when all have ended, and fails \
              if one fails.",
    example: "- name: both\n  timeout: 10m\n  concurrent:\n  - converge web1\n  - converge web2",
    block_keys: keys! {
        /// A block: these steps at the same time.
        concurrent: List(&STEP);
    },
    ..Form::new("concurrent: [STEP, …]")
};

pub(super) const STEPS: Form = Form {
    meaning: "Runs the steps one after another. The block ends at the first failure.",
    example: "- repeat: 3\n  steps:\n  - reboot web1\n  - verify web1",
    block_keys: keys! {
        /// A block: these steps, one after another.
        steps: List(&STEP);
    },
    ..Form::new("steps: [STEP, …]")
};

pub(super) const DURING: Form = Form {
    meaning: "Runs a step, or a list of steps, while the other steps run, and ends with \
              them. The block fails if either side fails.",
    declared_keys: STEPS.block_keys,
    block_keys: keys! {
        /// A block: steps that run while `steps` run, and end with them.
        during: Either(&[List(&STEP), STEP]);
    },
    example: "- during:\n    heartbeat: {http: \"http://{{peers.web2.address}}/\", every: 50ms}\n  steps:\n  - kill web1\n  - verify web2",
    ..Form::new("during: STEP beside steps: [STEP, …]")
};

pub(super) const ROLLING: Form = Form {
    meaning: "Runs the step for one member after another, and waits for each member before \
              the next. The block ends at the first failure. Every other key belongs to the \
              step.",
    example: "- rolling:\n    step: converge web*\n    max_unavailable: 1\n    wait: {port: 8080}",
    block_keys: keys! {
        /// A block: a step for several suites, a few members at a time.
        rolling: Named("Rolling", &OpenObject(ROLLING_KEYS));
    },
    ..Form::new("rolling: {step: ACTION MEMBERS}")
};

/// The first three name the steps, and the others apply to the block.
pub(super) const ROLLING_KEYS: &[Key] = keys! {
    /// The step, with a suite, a pattern of suites or a role (`converge web*`).
    step: Text;
    /// Instead of `step`: a suite, a pattern or a role.
    over: Text;
    /// The steps for each member of `over`, which is `{{member.suite}}` in them.
    steps: List(&Any);
    /// Number of members at a time.
    max_unavailable: U16, default "1";
    /// The condition before the next member, with the keys of a wait step.
    wait: ANY_MAP;
    /// Number of members that must pass before the others begin.
    canary: U16, default "0";
    /// Number of other members that must be `ready` when a turn begins.
    min_in_service: U16, default "0";
    /// Times of day at which a turn may begin, with an optional zone: `22:00-06:00 Europe/Berlin`.
    window: Text;
    /// Steps at the start of each turn.
    before: List(&Any);
    /// Steps at the end of each turn, when the member is ready.
    after: List(&Any);
    /// `stop`, or `back`.
    on_failure: Text, default "stop";
    /// After a failure: steps for each member whose turn has begun, the last one first.
    back: List(&Any);
};
