//! RSpec on the workstation, which reaches the instance by itself.

use std::path::Path;

use banquet_sdk::{Context, Result, State, Stdin, Target, TestCase};
use banquet_sdk_tools::shell::script;
use banquet_sdk_tools::{cases, tool};
use banquet_system::os::quote;
use banquet_system::process;
use banquet_system::scratch::Scratch;

use crate::config::{Config, INSTALL, own, spec_opts};
use crate::report::results;

/// Runs a user's command, which must succeed.
pub(crate) async fn shell(cx: &Context, command: &str) -> Result<()> {
    let first = command.trim().lines().next().unwrap_or_default();
    tool::run_locally(cx, first, command).await
}

/// Runs the tests.
pub(crate) async fn run(
    cx: &Context,
    config: &Config,
    directory: &Path,
    state: &State,
) -> Result<Vec<TestCase>> {
    if let Some(command) = &config.additional_serverspec_command {
        shell(cx, command).await?;
    }
    let reports = Scratch::of(cx)?;
    let path = reports.path().join("serverspec.json");
    let shown = path.display().to_string();
    let line = match config.custom() {
        Some(command) => command.to_owned(),
        None => {
            tool::needs(&config.rspec(), INSTALL)?;
            // kitchen-verifier-serverspec knows by the default that nobody set it.
            let configured = config.default_path != Config::default().default_path;
            let configured = configured.then(|| cx.root.join(&config.default_path));
            let looked_in = |path: &Path| {
                let path = configured.as_deref().unwrap_or(path);
                path.display().to_string()
            };
            if config.own_tests() {
                let files = own(directory.to_path_buf())?;
                let files = Vec::from_iter(files.files().iter().map(|it| it.display().to_string()));
                let line = config.command(&looked_in(directory), &files, &shown, quote);
                // For `require 'spec_helper'`.
                format!("{line} -I {}", quote(&directory.to_string_lossy()))
            } else {
                config.command(&looked_in(&cx.root), &config.patterns.0, &shown, quote)
            }
        }
    };
    let mut command = script::local_command(cx, &line)?;
    command.envs(variables(cx, state)).envs(config.variables());
    if config.custom().is_some() {
        command.env("SPEC_OPTS", spec_opts(&config.format, &shown));
    }
    let status = process::run(command, &Stdin::Empty, &*cx.output).await?;
    results(config, status, cases::read(&path))
}

/// The instance's state and way, as kitchen-verifier-serverspec reports them (`merge_state_to_env`).
fn variables(cx: &Context, state: &State) -> Vec<(String, String)> {
    let identity = &cx.identity;
    let mut all: Vec<(String, String)> = state.environment().into_iter().collect();
    for (name, value) in [
        ("KITCHEN_INSTANCE", &identity.instance),
        ("KITCHEN_PLATFORM", &identity.platform),
        ("KITCHEN_SUITE", &identity.suite),
    ] {
        all.push((name.into(), value.clone()));
    }
    let (hostname, port, username, password) = match cx.target() {
        Target::Winrm(winrm) => {
            all.push(("KITCHEN_WINRM_ENDPOINT".into(), winrm.endpoint()));
            (winrm.hostname, winrm.port, winrm.username, winrm.password)
        }
        Target::Ssh(ssh) => {
            let key = ssh.keys.first().map(|key| key.display().to_string());
            all.extend(key.map(|key| ("KITCHEN_SSH_KEY".into(), key)));
            (ssh.hostname, ssh.port, ssh.username, ssh.password)
        }
        _ => return all,
    };
    all.push(("KITCHEN_HOSTNAME".into(), hostname));
    all.push(("KITCHEN_PORT".into(), port.to_string()));
    all.push(("KITCHEN_USERNAME".into(), username));
    all.extend(password.map(|it| ("KITCHEN_PASSWORD".into(), it)));
    all
}
