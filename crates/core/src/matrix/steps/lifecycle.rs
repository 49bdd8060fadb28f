//! The declarations of the actions that Test Kitchen has too, and of the phases of a cluster.

use crate::config::key::{Key, key, keys};
use crate::matrix::action::form::{Effect, Form, TRANSPORT};
use crate::matrix::kind::Kind;

const VERIFIER: Key = key! {
    /// Settings of the verifier, or the name of another one.
    verifier: Either(&[Text, ANY_MAP])
};

const VERIFIER_CONFIG: Key = key! {
    /// The same as `verifier`, as a map.
    verifier_config: ANY_MAP
};

pub(super) const CREATE: Form = Form {
    meaning: "Creates the member. If this is the first step of its suite, the member is not \
              created with the rest of the cluster (scale-out). After a `destroy`, it is \
              created again. All members then learn about it.",
    example: "- create web2\n- converge web2",
    doing: Some("Creating"),
    done: Some("created"),
    group: "create",
    ..Form::new("create MEMBERS")
};

pub(super) const CONVERGE: Form = Form {
    meaning: "Runs the provisioner. Every other key is a setting of the provisioner \
              for this step; `attributes` and `run_list` are those of Chef.",
    declared_keys: keys! {
        /// Fails if the converge changes anything.
        idempotent: Either(&[Flag, Object(keys! {
            /// Compares the files of the machine before and after the converge.
            files: Flag, default "false";
            /// Files and directories that may change, besides logs, caches and temporary files.
            except: List(&Text);
        })]), default "false";
        /// Settings of the provisioner, or the name of another one.
        provisioner: Either(&[Text, ANY_MAP]);
        /// The same as `provisioner`, as a map.
        provisioner_config: ANY_MAP;
        TRANSPORT;
    },
    example: "- converge web1\n- step: converge web1\n  idempotent: true",
    plugins: &[Kind::Provisioner, Kind::Transport],
    doing: Some("Converging"),
    done: Some("converged"),
    group: "converge",
    ..Form::new("converge MEMBERS")
};

pub(super) const SETUP: Form = Form {
    meaning: "Prepares the member for its verifier. `verify` does this too, if necessary.",
    declared_keys: keys! { VERIFIER; VERIFIER_CONFIG; TRANSPORT; },
    example: "- setup web1",
    plugins: &[Kind::Verifier, Kind::Transport],
    doing: Some("Setting up"),
    done: Some("set up"),
    group: "verify",
    is_read_only: true,
    ..Form::new("setup MEMBERS")
};

pub(super) const VERIFY: Form = Form {
    meaning: "Runs the verifier; never converges. Every other key is a setting of the \
              verifier for this step.",
    declared_keys: keys! {
        /// Directory of the tests below `test_base_path`.
        tests_dir: Text,
            default "the first with a test, of the step's `name`, the multisuite and the suite";
        /// Without tests, it is skipped instead of failed.
        allow_empty: Flag, default "false";
        VERIFIER; VERIFIER_CONFIG; TRANSPORT;
    },
    example: "- step: verify web1\n  name: smoke\n  retries: 2",
    plugins: &[Kind::Verifier, Kind::Transport],
    effect: Effect::Checks,
    doing: Some("Verifying"),
    done: Some("verified"),
    group: "verify",
    is_read_only: true,
    ..Form::new("verify MEMBERS")
};

pub(super) const DESTROY: Form = Form {
    meaning: "Removes the member, for a failover test. Its peers notice this only on the \
              network.",
    example: "- destroy db\n- step: verify web1\n  expect_failure: true",
    effect: Effect::Removes,
    doing: Some("Destroying"),
    done: Some("destroyed"),
    group: "destroy",
    ..Form::new("destroy MEMBERS")
};

pub(super) const GOSSIP: Form = Form {
    usage: "",
    group: "create",
    ..Form::new("gossip")
};

pub(super) const LATE_GOSSIP: Form = Form {
    usage: "",
    group: "create",
    ..Form::new("late_gossip")
};
