//! Checks an instance by a command of the user's.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Instant;

use banquet_sdk::lenient::{List, Seconds, Text};
use banquet_sdk::{
    CaseStatus, Connection, Context, Environment, Error, ExitStatus, LocalPath, Output, Placement,
    PluginInfo, Result, State, Stdin, TestCase, Verifier, async_trait, wording,
};
use banquet_sdk_tools::cases;
use banquet_sdk_tools::shell::script::Host;
use banquet_sdk_tools::shell::{first_line, login, stop_locally_on_error, stop_on_error_or_false};
use banquet_sdk_tools::tool::{Watch, pause, text_variables};
use banquet_system::process;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::reports::Reports;

/// Settings of the verifier, Test Kitchen's (verifier/shell.rb) but for `environment`.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub(crate) struct Config {
    /// The command; its exit code is the result. Without one there is no test.
    pub command: String,
    /// Whether the command runs on the instance instead of the workstation.
    pub remote_exec: bool,
    /// Seconds to wait before the command runs.
    pub sleep: Seconds,
    /// Variables of the command.
    pub environment: BTreeMap<String, Text>,
    /// Paths of JUnit reports that the command writes, on the machine where it runs. The kitchen
    /// removes old ones first, and reports each test in them.
    pub junit: List<String>,
    /// Whether the command prints TAP. The kitchen then reports each test in it.
    pub tap: bool,
    /// Options for a command on the workstation.
    pub shellout_opts: ShelloutOpts,
    /// Without effect: output is always shown as it comes.
    pub live_stream: Option<serde_json::Value>,
}

/// How a command runs on the workstation: the options of Mixlib::ShellOut that files use.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub(crate) struct ShelloutOpts {
    /// Directory; default: that of the configuration.
    pub cwd: Option<String>,
    /// Variables of the command.
    pub environment: BTreeMap<String, Text>,
    /// Variables of the command; another name of `environment`.
    pub env: BTreeMap<String, Text>,
    /// Seconds after which the command is killed; default: no limit.
    pub timeout: Option<Seconds>,
    /// Standard input of the command.
    pub input: Option<String>,
    /// Exit codes that are success; default: 0.
    pub returns: List<i32>,
}

/// Runs the user's command and returns the cases that it reports, or one: whether it succeeded.
#[derive(Clone, Copy, Debug, Default)]
pub struct Shell;

#[async_trait]
impl Verifier for Shell {
    fn info(&self) -> PluginInfo {
        let cwd = "/shellout_opts/cwd";
        let here = ("/remote_exec", false, false);
        PluginInfo::of::<Config>(
            "shell",
            "a command of your own, whose exit code is the result",
        )
        .placement(|it| Placement::LocalCommand.unless_remote(it.values.get("remote_exec"), false))
        .paths([
            LocalPath::directory(cwd).when(here.0, here.1, here.2),
            LocalPath::command("/command")
                .within(cwd)
                .when(here.0, here.1, here.2),
        ])
    }

    /// Tests of several suites can share helpers.
    fn inputs(&self, cx: &Context) -> Result<Option<Vec<PathBuf>>> {
        Ok(Some(vec![cx.test_dir.clone()]))
    }

    async fn verify(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        state: &mut State,
    ) -> Result<Vec<TestCase>> {
        let config: Config = cx.config()?;
        let Some(name) = name_of(&config.command) else {
            return Ok(Vec::new());
        };
        pause(cx, &config.sleep).await;
        let variables = variables(cx, &config, state);
        let reports = Reports {
            cx,
            connection,
            paths: &config.junit.0,
            directory: (!config.remote_exec).then(|| directory(cx, &config)),
        };
        reports.clear().await?;
        let started = Instant::now();
        let watch: Watch<'_, String> = Watch::new(&*cx.output, cases::keep);
        let output: &dyn Output = if config.tap { &watch } else { &*cx.output };
        let status = if config.remote_exec {
            let command = Host::instance(cx).prepare(&config.command)?;
            let command = stop_on_error_or_false(&command, cx.shell(), &cx.environment);
            let exec = login::exec(cx, command).env(&variables);
            connection.exec(&exec, output).await?
        } else {
            local(cx, &config, &variables, output).await?
        };
        let returns = &config.shellout_opts.returns.0;
        let passed = if returns.is_empty() || config.remote_exec {
            status.success()
        } else {
            returns.contains(&status.0)
        };
        let results = match (config.junit.0.is_empty(), config.tap) {
            (false, _) => reports.read().await,
            (true, true) => cases::kept(watch.seen()).and_then(|text| cases::tap(&text)),
            (true, false) => Ok(Vec::new()),
        };
        let exit = if passed { ExitStatus(0) } else { status };
        match results {
            Ok(results) if config.tap || !config.junit.0.is_empty() => {
                Ok(cases::with_exit(results, &name, exit))
            }
            Err(error) if passed => Err(error),
            // Nothing has given a verdict.
            _ if !passed && !status.is_own_code() => {
                let what = if status.not_started() {
                    "could not be run"
                } else {
                    "was ended by a signal"
                };
                let why = why(cx, connection, &config, status).await;
                let mut error = Error::action(format!("`{name}` {what}: {why}"));
                error.exit_code = Some(status.0);
                Err(error)
            }
            _ if passed => Ok(vec![TestCase {
                duration: Some(started.elapsed()),
                ..TestCase::new(name, CaseStatus::Passed)
            }]),
            _ => Ok(vec![TestCase {
                duration: Some(started.elapsed()),
                broken: config.tap || !config.junit.0.is_empty(),
                exit_code: Some(status.0),
                ..TestCase::failed(name, why(cx, connection, &config, status).await)
            }]),
        }
    }
}

/// Why the command failed: its exit code, and what the first line of its script explains.
async fn why(
    cx: &Context,
    connection: &dyn Connection,
    config: &Config,
    status: ExitStatus,
) -> String {
    let results = if config.remote_exec {
        first_line::on_machine(cx.shell(), &config.command, connection, status).await
    } else {
        first_line::of_command(&config.command, &directory(cx, config), status)
    };
    let code = format!("exit code {}", status.0);
    std::iter::once(code)
        .chain(results)
        .collect::<Vec<_>>()
        .join("\n")
}

/// A case is called after its command; none where the command does nothing.
fn name_of(command: &str) -> Option<String> {
    wording::commands(command).next().map(String::from)
}

fn variables(cx: &Context, config: &Config, state: &State) -> Environment {
    let mut all = cx.environment.clone();
    let identity = &cx.identity;
    for (name, value) in [
        ("KITCHEN_INSTANCE", &identity.instance),
        ("KITCHEN_PLATFORM", &identity.platform),
        ("KITCHEN_SUITE", &identity.suite),
    ] {
        all.insert(name, value);
    }
    all.extend(state.environment());
    let options = &config.shellout_opts;
    for more in [&options.environment, &options.env, &config.environment] {
        all.extend(text_variables(more));
    }
    all
}

/// Where the command runs on the workstation.
fn directory(cx: &Context, config: &Config) -> PathBuf {
    match &config.shellout_opts.cwd {
        Some(cwd) => cx.root.join(cwd),
        None => cx.root.clone(),
    }
}

async fn local(
    cx: &Context,
    config: &Config,
    variables: &Environment,
    output: &dyn Output,
) -> Result<ExitStatus> {
    let options = &config.shellout_opts;
    let directory = directory(cx, config);
    let line = Host::workstation(&cx.kitchen_dir, &directory).prepare(&config.command)?;
    let line = stop_locally_on_error(&line, &cx.environment);
    let mut command = process::local_command(cx, &line);
    command.envs(variables);
    command.current_dir(directory);
    let stdin = match &options.input {
        Some(input) => Stdin::bytes(input.clone()),
        None => Stdin::Empty,
    };
    let running = process::run(command, &stdin, output);
    match options.timeout {
        None => running.await,
        Some(Seconds(limit)) => tokio::time::timeout(limit, running)
            .await
            .unwrap_or_else(|_| {
                let name = name_of(&config.command).unwrap_or_default();
                Err(Error::timeout(name, limit))
            }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_case_is_named_after_the_first_line_that_says_something() {
        assert_eq!(name_of("true").as_deref(), Some("true"));
        let script = "\n# a test\n  pytest -v\nmore";
        assert_eq!(name_of(script).as_deref(), Some("pytest -v"));
        assert_eq!(name_of("\n# nothing yet\n"), None);
    }
}
