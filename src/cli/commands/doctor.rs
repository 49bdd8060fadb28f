//! `kitchen doctor`: whether everything is there that the plugins need.

use std::collections::HashSet;
use std::io::{self, Write};
use std::sync::Arc;
use std::time::Duration;

use banquet_core::matrix::{Instance, Kind};
use banquet_core::registry::Unknown;
use banquet_sdk::{Finding, Line, Output, Stream, async_trait};
use banquet_sdk_tools::weaker;
use clap::Args;

use super::gc::parse;
use super::heal;
use crate::cli::args::{Common, Names};
use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::loaded::{Loaded, members};
use crate::cli::machine::Machine;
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
    #[arg(long, value_name = "DURATION", value_parser = parse, default_value = "2m")]
    pub timeout: Duration,
    #[command(flatten)]
    pub common: Common,
}

/// Asks the plugins of the first cluster or instance, or of all, and looks at their state.
pub fn doctor(doctor: &Doctor) -> Result<Exit, CliError> {
    let loaded = Loaded::read(&doctor.common)?;
    let mut selection = loaded.choose(&doctor.names)?;
    let selected = members(&selection).len();
    if !doctor.all && doctor.names.names.is_empty() {
        selection.clusters.truncate(1);
        let instances = usize::from(selection.clusters.is_empty());
        selection.instances.truncate(instances);
    }
    let runtime = runtime()?;
    let mut out = mask::out();
    writeln!(out, "-----> The doctor is in")?;
    let instances = members(&selection);
    writeln!(out, "       {}", scope(&instances, selected))?;
    let mut healthy = true;
    let mut asked = HashSet::new();
    let mut print = |found: Vec<(String, Finding)>| {
        for (who, Finding { message, advice }) in found {
            healthy = false;
            writeln!(out, ">>>>>> {who}: {message}")?;
            for line in advice.lines() {
                writeln!(out, "       {line}")?;
            }
        }
        io::Result::Ok(())
    };
    print(heal::found(&loaded, &selection))?;
    for instance in instances {
        print(runtime.block_on(examine(&loaded, &instance, doctor.timeout, &mut asked))?)?;
    }
    if healthy {
        writeln!(out, "       No problems found.")?;
        return Ok(Exit::Success);
    }
    Ok(Exit::Problem)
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

/// What is wrong with one instance; plugins with settings that were asked already are not asked
/// again.
async fn examine(
    loaded: &Loaded,
    instance: &Arc<Instance>,
    limit: Duration,
    asked: &mut HashSet<String>,
) -> Result<Vec<(String, Finding)>, CliError> {
    let mut found = Vec::new();
    let Ok(machine) = Machine::read(loaded, instance).map(|it| it.within(limit)) else {
        let broken = loaded
            .session
            .project()
            .state_file(&instance.name)
            .read()
            .err();
        found.extend(broken.map(|error| {
            let error = Finding {
                message: error.to_string(),
                advice: error.hints().join("\n"),
            };
            (format!("state of {}", instance.name), error)
        }));
        return Ok(found);
    };
    if machine.lives() && !heal::is_silenced(loaded, instance) {
        let who = format!("verifier {} of {}", instance.verifier.name, instance.name);
        let findings = examine_machine(loaded, &machine).await?;
        found.extend(findings.into_iter().map(|error| (who.clone(), error)));
    }
    for kind in [
        Kind::Driver,
        Kind::Provisioner,
        Kind::Transport,
        Kind::Verifier,
    ] {
        let plugin = instance.plugin(kind);
        let settings = serde_json::to_string(&plugin.section.values).unwrap_or_default();
        if !asked.insert(format!("{} {} {settings}", kind.key(), plugin.name)) {
            continue;
        }
        let who = format!("{} {} of {}", kind.key(), plugin.name, instance.name);
        let weak = weaker_settings(loaded, instance, kind);
        found.extend(weak.into_iter().map(|error| (who.clone(), error)));
        let findings = ask(loaded, &machine, kind).await?;
        found.extend(findings.into_iter().map(|error| (who.clone(), error)));
    }
    Ok(found)
}

/// Settings that protect less than what is usual, and keys that others can read.
fn weaker_settings(loaded: &Loaded, instance: &Instance, kind: Kind) -> Vec<Finding> {
    let plugin = instance.plugin(kind);
    let Some(info) = loaded.session.registry().info(kind, &plugin.name) else {
        return Vec::new();
    };
    let (section, root) = (&plugin.section, &loaded.session.project().root);
    let mut found = weaker::findings(section, info.weaker);
    found.extend(weaker::open_keys(section, root, info.private_keys));
    found
}

/// What the verifier misses on a machine that is there.
async fn examine_machine(loaded: &Loaded, machine: &Machine<'_>) -> Result<Vec<Finding>, CliError> {
    let Ok(verifier) = loaded
        .session
        .registry()
        .verifier(&machine.instance.verifier.name)
    else {
        return Ok(Vec::new());
    };
    let connection = machine.connect().await?;
    let context = machine.context(Kind::Verifier);
    let findings = verifier.examine(&context, &*connection);
    let findings = machine.bounded(Kind::Verifier, findings).await;
    findings.map_err(|error| machine.failed(&error))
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

async fn ask(loaded: &Loaded, machine: &Machine<'_>, kind: Kind) -> Result<Vec<Finding>, CliError> {
    let mut context = machine.context(kind);
    if kind == Kind::Driver {
        context.output = Arc::new(Notes);
    }
    let (registry, name) = (
        loaded.session.registry(),
        &machine.instance.plugin(kind).name,
    );
    let missing = |unknown: Unknown| {
        let error = Finding {
            message: unknown.to_string(),
            advice: unknown.hint(),
        };
        Ok(vec![error])
    };
    let findings = async {
        match kind {
            Kind::Driver => match registry.driver(name) {
                Ok(driver) => driver.doctor(&context).await,
                Err(unknown) => missing(unknown),
            },
            Kind::Transport => match registry.transport(name) {
                Ok(transport) => transport.doctor(&context).await,
                Err(unknown) => missing(unknown),
            },
            Kind::Provisioner => match registry.provisioner(name) {
                Ok(provisioner) => provisioner.doctor(&context).await,
                Err(unknown) => missing(unknown),
            },
            Kind::Verifier => match registry.verifier(name) {
                Ok(verifier) => verifier.doctor(&context).await,
                Err(unknown) => missing(unknown),
            },
        }
    };
    let findings = machine.bounded(kind, findings).await;
    findings.map_err(|error| machine.failed(&error))
}
