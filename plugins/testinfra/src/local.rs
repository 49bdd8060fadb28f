//! pytest on the workstation, which reaches the machines by itself.

use std::path::PathBuf;

use banquet_sdk::{Context, Error, Finding, Result, State, Stdin, Target, TestCase};
use banquet_sdk_tools::cases;
use banquet_sdk_tools::shell::script;
use banquet_sdk_tools::skeleton::Verification;
use banquet_sdk_tools::tool::{self, Stage};
use banquet_system::{os, process};
use serde_json::json;

use crate::config::{Config, INSTALL, ignored};
use crate::hosts::Hosts;
use crate::report::results;

/// The plugin that knows the machines, beside its name.
const PLUGIN: (&str, &str) = ("banquet_hosts.py", include_str!("banquet_hosts.py"));
const REPORT: &str = "report.xml";

/// Runs the tests.
pub(crate) async fn run(
    run: &Verification<'_, Config>,
    state: &State,
    tests: &[PathBuf],
) -> Result<Vec<TestCase>> {
    let (cx, config) = (run.cx, run.config);
    let hosts = Hosts::of(cx)?;
    let chosen = chosen(cx, config, &hosts)?;
    tool::needs(config.program(), INSTALL)?;
    let stage = Stage::new(&cx.kitchen_dir)?;
    stage.write_secret(PLUGIN.0, PLUGIN.1)?;
    let report = stage.path().join(REPORT);
    let mut words = vec![
        "-p".to_owned(),
        "banquet_hosts".into(),
        format!("--junitxml={}", report.display()),
    ];
    if let Some(file) = hosts.config(&stage) {
        words.push(format!("--ssh-config={file}"));
    }
    if run.base.sudo && needs_sudo(cx) {
        words.push("--sudo".into());
    }
    words.extend(ignored(tests, |_, file| Some(file.display().to_string()))?);
    let line = format!(
        "{} {} {} {}",
        config.command(),
        os::join(&words),
        config.extra_flags.as_deref().unwrap_or_default(),
        os::join(tests.iter().map(|path| path.display().to_string()))
    );
    let mut command = script::local_command(cx, &line)?;
    command.envs(state.environment()).envs(hosts.write(&stage)?);
    let suites: Vec<&String> = cx
        .targets
        .keys()
        .filter(|suite| hosts.specs.contains_key(*suite))
        .collect();
    command.env("KITCHEN_TESTINFRA_HOSTS", json!(hosts.specs).to_string());
    command.env("KITCHEN_TESTINFRA_SUITES", json!(suites).to_string());
    command.env("KITCHEN_TESTINFRA_DEFAULT", json!(chosen).to_string());
    command.env("PYTHONPATH", python_path(&stage)?);
    // Bytecode and caches beside the tests are nobody's wish.
    command.env("PYTHONDONTWRITEBYTECODE", "1");
    command.envs(tool::text_variables(&config.env_vars));
    let status = process::run(command, &Stdin::Empty, &*cx.output).await?;
    let mut cases = results(status, cases::read(&report), &cx.root, tests)?;
    for case in &mut cases {
        case.name = hosts.with_suite(&case.name);
    }
    Ok(cases)
}

/// The machines that are tested where a module does not say.
fn chosen(cx: &Context, config: &Config, hosts: &Hosts) -> Result<Vec<String>> {
    let names = match &config.hosts.0[..] {
        [] => vec![&cx.identity.suite],
        names if names.iter().any(|name| name == "all") => cx.targets.keys().collect(),
        names => names.iter().collect(),
    };
    let specs = names.into_iter().map(|name| hosts.spec(name));
    specs.map(|spec| spec.map(String::from)).collect()
}

/// Whether the tests would run as somebody who is not root.
fn needs_sudo(cx: &Context) -> bool {
    match cx.target() {
        Target::Ssh(ssh) => ssh.username != "root" && cx.shell() == banquet_sdk::Shell::Posix,
        Target::Container(container) => container.user.is_some_and(|user| user != "root"),
        Target::Winrm(_) | Target::Local | Target::Other => false,
    }
}

fn python_path(stage: &Stage) -> Result<std::ffi::OsString> {
    let own = std::env::var_os("PYTHONPATH").unwrap_or_default();
    let mut paths = vec![stage.path().to_path_buf()];
    paths.extend(std::env::split_paths(&own).filter(|path| !path.as_os_str().is_empty()));
    std::env::join_paths(paths).map_err(|error| Error::machine(format!("PYTHONPATH: {error}")))
}

/// Whether pytest is there, and the plugin.
pub(crate) async fn doctor(cx: &Context, config: &Config) -> Result<Vec<Finding>> {
    let mut findings = tool::doctor(config.program(), INSTALL);
    if findings.is_empty() {
        let command = process::local_command(cx, &format!("{} --help", config.command()));
        let help = process::capture(command).await;
        if !help.is_ok_and(|help| help.contains("--ssh-identity-file")) {
            findings.push(Finding {
                message: format!("{} has no plugin testinfra", config.command()),
                advice: INSTALL.into(),
            });
        }
    }
    Ok(findings)
}
