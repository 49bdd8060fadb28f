//! What a step may hold, as types that exist for their JSON Schema alone.
#![allow(dead_code, reason = "only their schema is used")]

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde_json::Value;

/// A name or a list of names.
#[derive(JsonSchema)]
#[serde(untagged)]
pub enum Names {
    /// One name.
    One(String),
    /// Several names.
    Many(Vec<String>),
    /// An empty value.
    None(()),
}

/// A length of time: seconds, or numbers with units (`500ms`, `5 seconds`, `1h 30min`).
#[derive(JsonSchema)]
#[serde(untagged)]
#[schemars(title = "length of time")]
pub enum Time {
    /// A number of seconds.
    Seconds(f64),
    /// `500ms`, `30s`, `2m`, `1h`.
    Text(String),
}

/// A step as a line (`converge web`), or with settings.
#[derive(JsonSchema)]
#[serde(untagged)]
pub enum Entry {
    /// An action and what it concerns: `converge web`, `kill web1`, `sleep 5s`.
    Line(String),
    /// With settings. Keys that are not listed are settings of the step's plugin, for this step.
    Step(Box<Step>),
}

/// A step or a block of steps, with settings. Keys that are not listed are settings of the plugin
/// that the step's action uses, for this step.
#[derive(JsonSchema)]
pub struct Step {
    /// The step as a line: an action and what it concerns (`converge web`, `run`, `sleep 5s`).
    pub(super) step: Option<String>,
    /// A label for reports, `--from` and `--until`. A verify step uses the test directory with this
    /// name, if it has tests.
    pub(super) name: Option<String>,
    /// A block: these steps at the same time.
    concurrent: Option<Vec<Entry>>,
    /// A block: steps that run while `steps` run, and end with them.
    during: Option<During>,
    /// A block: these steps, one after another.
    pub(super) steps: Option<Vec<Entry>>,
    /// A block: a step for several suites, a few members at a time.
    rolling: Option<Rolling>,
    /// Sends requests at fixed moments, and counts the lost ones.
    heartbeat: Option<Heartbeat>,
    /// Sets random faults.
    chaos: Option<Chaos>,
    /// Number of rounds. Every round must pass [default: 1].
    repeat: Option<u32>,
    /// `failure`: stop at the first round that fails. It needs `repeat` or `timeout`, and passes if
    /// no round fails.
    until: Option<Until>,
    /// A fault: its duration. Then it is undone, and the step ends [default: until the run ends].
    r#for: Option<Time>,
    #[serde(flatten)]
    fault: FaultKeys,
    /// Runs a client that prints its operations.
    workload: Option<Workload>,
    /// What checks the history of `workload`.
    check: Option<Check>,
    /// Time limit for one attempt [default: `step_timeout` of `kitchen`, otherwise none; wait:
    /// 60s].
    pub(super) timeout: Option<Time>,
    /// Number of further attempts after a failure. A step that passes on a later attempt is flaky
    /// [default: 0].
    pub(super) retries: Option<u32>,
    /// Pause before each further attempt [default: 0].
    retry_wait: Option<Time>,
    /// A failure is only a warning [default: false].
    allow_failure: Option<bool>,
    /// The step must fail. With `{exit_code, contains, matches}` it must fail for this reason
    /// [default: false].
    expect_failure: Option<ExpectFailure>,
    /// Codes of the warnings about weak passes that are not reported for this step.
    accept_warnings: Option<Names>,
    /// `false`: `kitchen test --mutate` never leaves out this step [default: true].
    mutate: Option<bool>,
    /// With `--reuse`, a later run can go on after this step [default: false].
    checkpoint: Option<bool>,
    /// `false`: with `--reuse`, this step and all after it still run [default: true].
    reuse: Option<bool>,
    /// More files and directories on which the step depends, for `--reuse` and `kitchen watch`.
    reads: Option<Names>,
    /// A converge step: fails if the converge changes anything. With `{files: true}` the kitchen
    /// compares the files of the machine [default: false].
    idempotent: Option<Idempotent>,
    /// A verify step: directory of the tests below `test_base_path` [default: the first with a
    /// test, of the step's `name`, the multisuite and the suite].
    tests_dir: Option<String>,
    /// A verify step: without tests, it is skipped instead of failed [default: false].
    allow_empty: Option<bool>,
    /// Platforms that run it [default: all].
    pub(super) includes: Option<Names>,
    /// Platforms that do not run it [default: none].
    pub(super) excludes: Option<Names>,
    /// An exec, run or wait step: the command, for a shell. A wait step waits until it exits with
    /// 0.
    pub(super) command: Option<String>,
    /// A run step: directory of the command, relative to the project [default: the project].
    pub(super) cwd: Option<String>,
    /// An exec or run step: variables of the command.
    pub(super) environment: Option<BTreeMap<String, Scalar>>,
    /// An exec step: the expected result. A number is an exit code [default: 0].
    expect: Option<Expect>,
    /// A wait step: until this port accepts connections.
    port: Option<u16>,
    /// A wait step: until this URL answers.
    http: Option<Http>,
    /// A wait step: until this file exists.
    file: Option<String>,
    /// A wait step: until a line of a file matches.
    log: Option<Log>,
    /// A wait step: pause between two checks [default: 500ms].
    interval: Option<Time>,
    /// A converge step: settings of the provisioner, or the name of another one.
    pub(super) provisioner: Option<Plugin>,
    /// A converge step: the same as `provisioner`, as a map.
    provisioner_config: Option<BTreeMap<String, Value>>,
    /// A verify or setup step: settings of the verifier, or the name of another one.
    pub(super) verifier: Option<Plugin>,
    /// A verify or setup step: the same as `verifier`, as a map.
    verifier_config: Option<BTreeMap<String, Value>>,
    /// Settings of the transport for this step, or the name of another one.
    pub(super) transport: Option<Plugin>,
}

/// A plugin of a step.
#[derive(JsonSchema)]
#[serde(untagged)]
pub enum Plugin {
    /// Name of another plugin.
    Name(String),
    /// Settings; with another `name` it is another one, and has these alone.
    Settings(BTreeMap<String, Value>),
}

/// The last of several rounds.
#[derive(JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Until {
    /// The first that fails.
    Failure,
}

/// A number, or text with one.
#[derive(JsonSchema)]
#[serde(untagged)]
#[schemars(title = "text or number")]
pub enum TextOrNumber {
    /// A number of packets in 100.
    Number(f64),
    /// A part in percent: `30%`.
    Text(String),
}

/// The value of a variable.
#[derive(JsonSchema)]
#[serde(untagged)]
pub enum Scalar {
    /// As it is.
    Text(String),
    /// As it is written.
    Number(f64),
    /// As it is written.
    Switch(bool),
    /// An empty value.
    None(()),
}

/// What a command must do.
#[derive(JsonSchema)]
#[serde(untagged)]
pub enum Expect {
    /// Its exit code.
    Code(i32),
    /// More than that.
    All(ExpectAll),
}

/// What a command must do.
#[derive(JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ExpectAll {
    /// The exit code [default: 0].
    exit_code: Option<i32>,
    /// Text in the standard output.
    contains: Option<TextOrNumber>,
    /// A regular expression that matches the standard output.
    matches: Option<String>,
}

/// Whether a step must fail, or how.
#[derive(JsonSchema)]
#[serde(untagged)]
pub enum ExpectFailure {
    /// For any reason.
    Any(bool),
    /// For this reason.
    Reason(FailureReason),
}

/// How a step must fail.
#[derive(JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FailureReason {
    /// The exit code of its command.
    exit_code: Option<i32>,
    /// Text in its standard output or standard error.
    contains: Option<TextOrNumber>,
    /// A regular expression that matches its standard output or standard error.
    matches: Option<String>,
}

/// How a URL is asked.
#[derive(JsonSchema)]
#[serde(untagged)]
pub enum Http {
    /// A URL (`http://{{peers.web.address}}/`), or the member's part of one: `/health` (port 80),
    /// `:8080/health`. Any status below 400 will do.
    Url(String),
    /// With what the answer must be.
    Answer(Answer),
}

/// A URL and its answer.
#[derive(JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Answer {
    /// The URL, or the member's part of one.
    url: String,
    /// The status of the answer [default: any below 400].
    status: Option<u16>,
    /// A regular expression that the answer's body matches.
    body: Option<String>,
}

/// A file, and what is sought in it.
#[derive(JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Log {
    /// The file on the member.
    file: String,
    /// A regular expression that a line of it matches.
    matches: String,
}

/// Steps that go on while others are done.
#[derive(JsonSchema)]
#[serde(untagged)]
pub enum During {
    /// Several entries.
    Many(Vec<Entry>),
    /// One entry.
    One(Entry),
}

/// A step of several suites, a few members at a time. Keys that are not listed are settings of the
/// step's plugin.
#[derive(JsonSchema)]
pub struct Rolling {
    /// The step, with a suite, a pattern of suites or a role (`converge web*`).
    pub(super) step: Option<String>,
    /// Instead of `step`: a suite, a pattern or a role.
    over: Option<String>,
    /// The steps for each member of `over`, which is `{{member.suite}}` in them.
    steps: Option<Vec<Value>>,
    /// Steps at the start of each turn.
    before: Option<Vec<Value>>,
    /// Steps at the end of each turn, when the member is ready.
    after: Option<Vec<Value>>,
    /// Number of members that must pass before the others begin [default: 0].
    canary: Option<u16>,
    /// Number of other members that must be `ready` when a turn begins [default: 0].
    min_in_service: Option<u16>,
    /// `stop`, or `back` [default: stop].
    on_failure: Option<String>,
    /// After a failure: steps for each member whose turn has begun, the last one first.
    back: Option<Vec<Value>>,
    /// Number of members at a time [default: 1].
    max_unavailable: Option<u16>,
    /// The condition before the next member, with the keys of a wait step.
    wait: Option<BTreeMap<String, Value>>,
}

/// A heartbeat: a question that is asked all the time. Exactly one of `http`, `tcp` and `exec`.
#[derive(JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Heartbeat {
    /// A URL that must answer.
    http: Option<Asked>,
    /// `HOST:PORT` that must accept connections.
    tcp: Option<String>,
    /// A command that must exit with 0.
    exec: Option<String>,
    /// The suite that sends the requests [default: the workstation].
    pub(super) from: Option<String>,
    /// Time between two requests [default: 1s].
    every: Option<Time>,
    /// Number of requests [default: until the steps have ended].
    count: Option<u64>,
    /// A request without an answer after this time is lost [default: 2s].
    pub(super) timeout: Option<Time>,
    /// Number of requests that can wait for an answer at the same time. Further requests start
    /// later, and their latency grows [default: 1000].
    concurrency: Option<u16>,
    /// Number of requests that can be lost [default: 0; with `max_outage` alone any number].
    allow_failures: Option<u32>,
    /// Longest time from a lost request to the next one with an answer [default: any].
    max_outage: Option<Time>,
    /// 99 of 100 answers must arrive within this time [default: any].
    max_latency: Option<Time>,
}

/// How a URL is asked all the time.
#[derive(JsonSchema)]
#[serde(untagged)]
pub enum Asked {
    /// A whole URL. Any status below 400 will do.
    Url(String),
    /// With how it is asked and what the answer must be.
    Answer(AskedAnswer),
}

/// A URL, how it is asked, and its answer.
#[derive(JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AskedAnswer {
    /// The URL that is requested.
    url: String,
    /// The method [default: GET].
    method: Option<String>,
    /// The status of the answer [default: any below 400].
    status: Option<u16>,
    /// A regular expression that the answer's body matches.
    body: Option<String>,
}

/// Faults by chance.
#[derive(JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Chaos {
    /// The faults: `reboot`, each that takes `for`, and your own. `{fault: kill, process: true}` has
    /// its own keys.
    faults: Faults,
    /// Suites, patterns and roles that can get a fault [default: all].
    pub(super) members: Option<Names>,
    /// Time between two faults [default: 10s].
    every: Option<Time>,
    /// Duration of the whole step.
    r#for: Time,
    /// Duration of a fault [default: random, from half of `every` to one and a half].
    fault_for: Option<Time>,
    /// The same seed gives the same schedule [default: 1].
    seed: Option<i64>,
    /// Number of members that are `ready` and have no fault [default: 1].
    min_in_service: Option<u16>,
    #[serde(flatten)]
    keys: FaultKeys,
}

/// The faults of `chaos`.
#[derive(JsonSchema)]
#[serde(untagged)]
enum Faults {
    One(String),
    Many(Vec<Value>),
}

/// The keys of all faults.
#[derive(JsonSchema)]
struct FaultKeys {
    /// A delay or clock fault: length of the delay, or of the jump of the clock (`90s`, `-2h`).
    by: Option<Time>,
    /// A delay fault: how much the delay varies between packets [default: 0].
    jitter: Option<Time>,
    /// A network fault: percentage of the packets, above 0 and up to 100.
    percent: Option<TextOrNumber>,
    /// A kill or pause fault: a regular expression for the processes, or `true` for the `process` of
    /// the suite [default: the whole machine].
    process: Option<Scalar>,
    /// A kill fault: KILL, TERM, INT, QUIT, ABRT, SEGV, HUP, USR1 or USR2, for `process`. `SIGTERM` and
    /// `15` also work [default: KILL].
    signal: Option<TextOrNumber>,
    /// A limit fault: bytes a second in each direction, such as `100KB`.
    rate: Option<TextOrNumber>,
    /// A clock fault: the clock jumps back and forth at this interval [default: it jumps once].
    strobe: Option<Time>,
    /// A fill or fetch step: the path on the member. `fetch` also takes a list.
    path: Option<Names>,
    /// A fill fault: bytes that stay free, such as `1MB` [default: 0].
    free: Option<TextOrNumber>,
    /// A stress fault: number of busy processes [default: 1; with `memory` 0].
    cpu: Option<u16>,
    /// A stress fault: bytes of memory that it takes, such as `200MB` [default: 0].
    memory: Option<TextOrNumber>,
}

/// A client that prints `invoke|ok|fail|info PROCESS OPERATION KEY VALUE…`.
#[derive(JsonSchema)]
#[serde(deny_unknown_fields)]
struct Workload {
    /// The command, for a shell. It should end when its standard input ends.
    command: String,
    /// The suite that runs it [default: the workstation].
    from: Option<String>,
    /// Time from the end of its input to SIGTERM, and from there to a failure [default: 10s].
    grace: Option<Time>,
    /// Time limit of the check [default: 60s].
    check_timeout: Option<Time>,
}

/// A check of a history.
#[derive(JsonSchema)]
#[serde(untagged, deny_unknown_fields)]
enum Check {
    /// `set`, `counter`, `queue` or `register`.
    Name(String),
    Own {
        /// A command of the workstation that reads the history, and exits with 1 if it is wrong.
        command: String,
    },
}

/// Whether a converge must change nothing, and how that is seen.
#[derive(JsonSchema)]
#[serde(untagged, deny_unknown_fields)]
enum Idempotent {
    Reported(bool),
    Compared {
        /// Compares the files of the machine before and after the converge [default: false].
        files: Option<bool>,
        /// Files and directories that may change, besides logs, caches and temporary files.
        except: Option<Vec<String>>,
    },
}
