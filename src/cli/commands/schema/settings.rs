//! What kitchen.yml may hold, as types that exist for their JSON Schema and their documentation
//! alone: the configuration itself is read with positions and tolerance (`src/config`).
#![allow(dead_code, reason = "only their schema is used")]

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde_json::Value;

use super::step::{Entry, Names, Time};

/// A project of clusters and machines to test. <https://kitchen.ci> describes the keys that are
/// Test Kitchen's; multisuites are Banquet's.
#[derive(JsonSchema)]
pub struct Kitchen {
    #[serde(flatten)]
    sections: Sections,
    /// Operating systems and images. A suite on a platform is an instance.
    platforms: Option<Vec<Platform>>,
    /// What is installed and tested on one machine.
    suites: Option<Vec<Suite>>,
    /// Clusters: several suites, created, converged and verified step by step.
    multisuites: Option<Vec<Multisuite>>,
    /// Another name of `multisuites`.
    supersuites: Option<Vec<Multisuite>>,
    /// What is written of runs.
    report: Option<banquet_core::config::Report>,
    /// Names of keys and variables of the workstation whose values are never shown, beside those
    /// that are named like secrets (`password`, `API_TOKEN`, `DB_PASS`). The files' lists add up.
    secrets: Option<Vec<String>>,
    /// Settings of the program itself.
    kitchen: Option<Program>,
    /// Whether `test` does nothing again that is still valid, as with `--reuse` [default: false].
    reuse: Option<Reuse>,
    /// Limits for the snapshots of each cluster.
    snapshots: Option<Snapshots>,
    /// Your own faults by their names. Steps and `chaos` use them like the others.
    faults: Option<BTreeMap<String, OwnFault>>,
}

/// A fault made of commands.
#[derive(JsonSchema)]
#[serde(deny_unknown_fields)]
struct OwnFault {
    /// Sets the fault.
    set: String,
    /// Ends it. It must also work if `set` has not finished.
    undo: String,
    /// Must succeed after `set`: the fault is in force.
    check: Option<String>,
    /// Must succeed before `set`: the member can have the fault.
    needs: Option<String>,
    /// The commands run on the workstation [default: false].
    local: Option<bool>,
    /// Time limit of each command [default: 60s].
    timeout: Option<Time>,
}

/// A role that members have at some moments.
#[derive(JsonSchema)]
#[serde(deny_unknown_fields)]
struct Role {
    /// Runs on each member. It succeeds on those with the role, or prints the suite that has it.
    command: String,
}

/// Whether earlier work is used again.
#[derive(JsonSchema)]
#[serde(untagged, deny_unknown_fields)]
pub enum Reuse {
    /// Yes or no.
    Switch(bool),
    /// Yes, with a limit.
    Limited {
        /// Work that is older is done again [default: 24h].
        r#for: Option<Time>,
    },
}

/// Limits for the snapshots of each cluster.
#[derive(JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Snapshots {
    /// Their number [default: 3].
    keep: Option<u32>,
    /// Their age [default: 7d].
    r#for: Option<Time>,
    /// Their size together, such as `500MB` [default: 10GB].
    bytes: Option<Value>,
}

/// Settings of the program itself.
#[derive(JsonSchema)]
pub struct Program {
    /// Directory of the tests, relative to the project [default: test/integration].
    test_base_path: Option<String>,
    /// The least important messages to show: debug, info, warn, error, fatal.
    log_level: Option<String>,
    /// Time limit for one attempt of each step that has no `timeout` [default: no limit].
    step_timeout: Option<Time>,
    /// Time limit for a driver that destroys a machine, or what the members of a cluster share
    /// [default: 15m].
    destroy_timeout: Option<Time>,
    /// Whether `kitchen test` runs as with `--gate` [default: false].
    gate: Option<bool>,
}

/// Sections that may stand at the top, on a platform and on a suite. Maps are merged deeply, the
/// suite's word is last.
#[derive(JsonSchema)]
pub struct Sections {
    /// The driver, which creates and destroys the machines.
    driver: Option<Driver>,
    /// Reaches machines. Most drivers select their own.
    transport: Option<Transport>,
    /// The provisioner, which configures the machines.
    provisioner: Option<Provisioner>,
    /// Runs tests on machines.
    verifier: Option<Verifier>,
    /// Commands before and after each action.
    lifecycle: Option<BTreeMap<Hook, Hooks>>,
    /// Old form: the driver's name.
    driver_plugin: Option<String>,
    /// Old form: settings of the driver.
    driver_config: Option<BTreeMap<String, Value>>,
    /// Old form: settings of the verifier.
    busser: Option<Value>,
}

/// A moment: `pre_`, `post_` or `finally_` and an action.
#[derive(JsonSchema, PartialEq, Eq, PartialOrd, Ord)]
#[schemars(transparent)]
pub struct Hook(
    #[schemars(regex(pattern = r"^(pre|post|finally)_(create|converge|setup|verify|destroy)$"))]
    String,
);

/// One command, or several.
#[derive(JsonSchema)]
#[serde(untagged)]
pub enum Hooks {
    /// A command on the workstation.
    One(String),
    /// A command, with settings.
    Map(Box<HookSettings>),
    /// Several, in order.
    Many(Vec<HookCommand>),
    /// An empty value.
    None(()),
}

/// A command of a hook.
#[derive(JsonSchema)]
#[serde(untagged)]
pub enum HookCommand {
    /// On the workstation.
    Text(String),
    /// A command with settings.
    Map(Box<HookSettings>),
}

/// A command of a hook, with settings.
#[derive(JsonSchema)]
pub struct HookSettings {
    /// A command on the workstation.
    local: Option<String>,
    /// A command on the instance.
    remote: Option<String>,
    /// Variables of the command.
    environment: Option<BTreeMap<String, Value>>,
    /// Directory of a local command.
    cwd: Option<String>,
    /// User of a local command.
    user: Option<String>,
    /// Whether an instance that cannot be reached is only a warning.
    skippable: Option<bool>,
    /// Platforms for which it runs.
    includes: Option<Names>,
    /// Platforms for which it does not.
    excludes: Option<Names>,
}

/// A platform: an operating system that the suites are tested on.
#[derive(JsonSchema)]
pub struct Platform {
    /// Its name (`debian-12`).
    name: String,
    /// `unix` or `windows`; guessed from the name.
    os_type: Option<String>,
    /// `bourne` or `powershell`; guessed from the name.
    shell_type: Option<String>,
    #[serde(flatten)]
    chef: Chef,
    #[serde(flatten)]
    sections: Sections,
}

/// A suite: what is tested on each platform.
#[derive(JsonSchema)]
pub struct Suite {
    /// Its name (`web`).
    name: String,
    /// Platforms on which it is an instance [default: all].
    includes: Option<Names>,
    /// Platforms on which it is not.
    excludes: Option<Names>,
    /// Roles of the member, for its peers: `{{#each peers.role.ROLE}}`.
    roles: Option<Names>,
    /// Commands that start its services after `start`, `reboot` and `restore`.
    start: Option<Names>,
    /// When the member is in service, with the keys of a wait step: `{port: 5432}`.
    ready: Option<BTreeMap<String, Value>>,
    /// A regular expression for the processes of the service, for `process: true` of a fault.
    process: Option<String>,
    /// Paths that are copied to the files of a run that fails; or `{paths: […], when: always}`.
    collect: Option<Value>,
    /// `false`: `kitchen test --mutate` leaves this suite alone [default: true].
    mutate: Option<bool>,
    /// Directory with data, moved to the provisioner.
    data_path: Option<Value>,
    /// Directory with data bags, moved to the provisioner.
    data_bags_path: Option<Value>,
    /// File with the secret of encrypted data bags, moved to the provisioner.
    encrypted_data_bag_secret_key_path: Option<Value>,
    /// Directory with environments, moved to the provisioner.
    environments_path: Option<Value>,
    /// Directory with nodes, moved to the provisioner.
    nodes_path: Option<Value>,
    /// Directory with roles, moved to the provisioner.
    roles_path: Option<Value>,
    #[serde(flatten)]
    chef: Chef,
    #[serde(flatten)]
    sections: Sections,
}

/// Settings of the provisioner that may stand on a suite or platform.
#[derive(JsonSchema)]
pub struct Chef {
    /// Attributes, moved to the provisioner.
    attributes: Option<Value>,
    /// Run list, moved to the provisioner.
    run_list: Option<Value>,
    /// Name of a run list of the policy, moved to the provisioner.
    named_run_list: Option<Value>,
    /// Policy group, moved to the provisioner.
    policy_group: Option<Value>,
}

/// A multisuite: a cluster of suites, with steps.
#[derive(JsonSchema)]
pub struct Multisuite {
    /// Its name; on a platform it is a cluster `NAME-PLATFORM`.
    name: String,
    /// Platforms on which it is a cluster [default: all].
    includes: Option<Names>,
    /// Platforms on which it is not.
    excludes: Option<Names>,
    /// What happens when a member does not come up.
    create: Option<Create>,
    /// Roles that are asked for when a fault needs them: `kill role:leader`.
    roles: Option<BTreeMap<String, Role>>,
    /// Codes of the warnings about weak passes that are not reported for this multisuite.
    accept_warnings: Option<Names>,
    /// What is done, in order. The first failure ends the test.
    steps: Vec<Entry>,
}

/// What happens when a member does not come up.
#[derive(JsonSchema)]
pub struct Create {
    /// Number of further attempts to create it.
    retries: Option<u32>,
    /// What to try before: `reboot`.
    recover: Option<String>,
}

/// A section that names a plugin: where the plugins of this build are put into the schema.
macro_rules! section {
    ($type:ident, $name:literal) => {
        #[doc = concat!("A ", $name, ": its name, or its name and settings.")]
        pub struct $type;
        impl JsonSchema for $type {
            fn schema_name() -> std::borrow::Cow<'static, str> {
                $name.into()
            }
            fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
                schemars::json_schema!({})
            }
        }
    };
}

section!(Driver, "driver");
section!(Transport, "transport");
section!(Provisioner, "provisioner");
section!(Verifier, "verifier");
