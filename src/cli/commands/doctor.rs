//! `kitchen doctor`: whether everything is there that the plugins need.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use banquet_core::inspect::Diagnosis;
use banquet_core::matrix::Instance;
use banquet_sdk::{Line, Output, Stream, async_trait};
use clap::Args;

use crate::cli::args::{Common, Names, duration};
use crate::cli::commands::migrate::gem;
use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::loaded::Loaded;
use crate::cli::runtime::runtime;
use crate::cli::terminal::mask;

#[derive(Args, Clone, Debug)]
pub struct Doctor {
    /// Which; without `--all` the first one, as in Test Kitchen.
    #[command(flatten)]
    pub names: Names,
    /// Check all clusters and instances, not only the first
    #[arg(short, long)]
    pub all: bool,
    /// Longest time for a plugin to answer
    #[arg(long, value_name = "DURATION", value_parser = duration, default_value = "2m")]
    pub timeout: Duration,
    /// Only print the AppArmor profile that the sandbox needs on Ubuntu, for this program or the one at PATH
    #[arg(long, value_name = "PATH")]
    pub apparmor_profile: Option<Option<PathBuf>>,
    #[command(flatten)]
    pub common: Common,
}

/// Asks the plugins of the first cluster or instance, or of all, and looks at their state.
pub fn doctor(doctor: &Doctor) -> Result<Exit, CliError> {
    if let Some(program) = &doctor.apparmor_profile {
        return print_apparmor_profile(program.as_deref());
    }
    let loaded = Loaded::read(&doctor.common)?;
    let mut selection = loaded.choose(&doctor.names)?;
    let selected = selection.members().len();
    if !doctor.all && doctor.names.names.is_empty() {
        selection.clusters.truncate(1);
        let instances = usize::from(selection.clusters.is_empty());
        selection.instances.truncate(instances);
    }
    let runtime = runtime()?;
    let mut out = mask::out();
    writeln!(out, "-----> The doctor is in")?;
    let instances = selection.members();
    writeln!(out, "       {}", scope(&instances, selected))?;
    let mut healthy = true;
    let mut print = |found: Vec<Diagnosis>| {
        for diagnosis in found {
            healthy = false;
            writeln!(out, ">>>>>> {}: {}", diagnosis.subject, diagnosis.message)?;
            for line in diagnosis.advice.lines() {
                writeln!(out, "       {line}")?;
            }
        }
        io::Result::Ok(())
    };
    print(loaded.session.faults_in_force(&selection))?;
    let mut examiner = loaded.session.doctor(doctor.timeout, Arc::new(Notes));
    for instance in instances {
        print(runtime.block_on(examiner.examine(&instance))?)?;
    }
    for found in gem::find(Path::new(".")) {
        healthy &= !found.runs_gem;
        let mark = if found.runs_gem { ">>>>>>" } else { "      " };
        writeln!(out, "{mark} {}: {}:", found.place, found.message)?;
        for line in &found.change {
            writeln!(out, "         {line}")?;
        }
    }
    if healthy {
        writeln!(out, "       No problems found.")?;
        return Ok(Exit::Success);
    }
    Ok(Exit::Problem)
}

#[cfg(all(target_os = "linux", feature = "sandbox"))]
fn print_apparmor_profile(program: Option<&Path>) -> Result<Exit, CliError> {
    // AppArmor sees the target of a link. The program of a package may not be installed yet.
    let resolve = |path: &Path| path.canonicalize().or_else(|_| std::path::absolute(path));
    let program = program.map_or_else(std::env::current_exe, resolve)?;
    let profile = banquet_sandbox::apparmor_profile(&program);
    crate::cli::terminal::streams::stdout().write_all(profile.as_bytes())?;
    Ok(Exit::Success)
}

#[cfg(not(all(target_os = "linux", feature = "sandbox")))]
fn print_apparmor_profile(_program: Option<&Path>) -> Result<Exit, CliError> {
    Err(CliError::invalid(
        "this build has no sandbox, so it needs no AppArmor profile",
    ))
}

/// Says which instances are checked, and how to check the rest of the `selected` ones.
fn scope(instances: &[Arc<Instance>], selected: usize) -> String {
    let names = match instances {
        [only] => only.name.clone(),
        _ => format!("{} instances", instances.len()),
    };
    let checking = format!("Checking the driver, transport, provisioner and verifier of {names}.");
    if instances.len() < selected {
        format!("{checking}\n       `kitchen doctor --all` checks all {selected} instances.")
    } else {
        checking
    }
}

/// Prints what a driver reports that is not a problem.
struct Notes;

#[async_trait]
impl Output for Notes {
    async fn line(&self, line: Line) {
        if line.stream == Stream::Note {
            // The next line of the command reports a closed output.
            let _ = writeln!(mask::out(), "       {}", line.text);
        }
    }
}
