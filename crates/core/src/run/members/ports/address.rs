//! Finds commands of the workstation that use the address of a member that they cannot reach.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::LazyLock;

use banquet_system::text;
use regex::Regex;

use crate::expression::{Endpoint, Names, read_setting};
use crate::matrix::{Cluster, Instance};
use crate::plan::{owners, port_variable, suite_variable};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::services::ports::refuse_unpublished_ports;

/// The size up to which a file that a command names is searched, in bytes.
const LARGEST_SCRIPT: u64 = 256 << 10;
/// The number of words of a command that are tried as names of files.
const MOST_WORDS: usize = 16;
/// The verifier `shell` sets it to the address of its instance.
const OWN_VARIABLE: &str = "KITCHEN_ADDRESS";

/// The first use of a member's address in a command.
struct AddressUse {
    written: String,
    /// The port that follows it, as in `{{peers.web.address}}:8080`.
    port: Option<u16>,
    is_variable: bool,
}

/// An address that the command cannot reach, and what to write instead.
pub(super) struct Unreachable {
    pub problem: String,
    pub advice: String,
}

pub(super) async fn find_unreachable(
    job: &Job<'_>,
    texts: &[&str],
    own: Option<&Instance>,
    directory: &Path,
    scope: &Scope,
) -> Option<Unreachable> {
    let mut uses = BTreeMap::new();
    for text in texts {
        let scripts = read_scripts(text, directory);
        // A script may mention the port without using it, so this is no refusal.
        if let Some(failure) = scripts
            .iter()
            // The file that defines the services only declares their ports.
            .filter(|it| !it.lines().any(|line| line.starts_with("services:")))
            .find_map(|it| refuse_unpublished_ports(job, it).err())
        {
            let (problem, advice) = (failure.message, failure.hints.concat());
            return Some(Unreachable { problem, advice });
        }
        if let Some(cluster) = job.task.cluster.as_deref() {
            add_expressions(&mut uses, cluster, text, own);
        }
        for text in scripts.iter().map(String::as_str).chain([*text]) {
            if let Some(cluster) = job.task.cluster.as_deref() {
                add_variables(&mut uses, cluster, text);
            }
            if let Some(own) = own.filter(|_| text.contains(OWN_VARIABLE)) {
                uses.entry(own.suite.as_str())
                    .or_insert_with(|| AddressUse {
                        written: OWN_VARIABLE.into(),
                        port: port_after(text, OWN_VARIABLE),
                        is_variable: false,
                    });
            }
        }
    }
    for (suite, used) in uses {
        if let Some(member) = job.members.of_suite(suite).filter(|it| it.lives())
            && job.dialer().is_unreachable(member, scope).await
        {
            return Some(describe(suite, &used));
        }
    }
    None
}

fn add_expressions<'a>(
    uses: &mut BTreeMap<&'a str, AddressUse>,
    cluster: &'a Cluster,
    text: &str,
    own: Option<&Instance>,
) {
    let Ok(Some(template)) = read_setting(text, &Names::of(Some(cluster), own, true)) else {
        return;
    };
    let endpoints = template.endpoints().iter();
    for used in endpoints.filter(|it| it.endpoint == Endpoint::Address) {
        for suite in owners(cluster, &used.owner, own) {
            uses.entry(suite).or_insert_with(|| AddressUse {
                written: used.expression.clone(),
                port: port_after(text, &used.expression),
                is_variable: false,
            });
        }
    }
}

fn add_variables<'a>(uses: &mut BTreeMap<&'a str, AddressUse>, cluster: &'a Cluster, text: &str) {
    static VARIABLE: LazyLock<Regex> =
        LazyLock::new(|| Regex::new("KITCHEN_[A-Z0-9_]+_ADDRESS").expect("a valid pattern"));
    for name in VARIABLE.find_iter(text).map(|it| it.as_str()) {
        let mut suites = cluster.members.iter().map(|it| it.suite.as_str());
        if let Some(suite) = suites.find(|suite| suite_variable(suite, "ADDRESS") == name) {
            uses.entry(suite).or_insert_with(|| AddressUse {
                written: name.into(),
                port: port_after(text, name),
                is_variable: true,
            });
        }
    }
}

/// The contents of the files that `command` names by a relative path.
pub(super) fn read_scripts(command: &str, directory: &Path) -> Vec<String> {
    let words = command.split_whitespace().take(MOST_WORDS);
    let paths = words.map(|word| Path::new(word.trim_matches(['"', '\'', ';'])));
    paths
        .filter(|path| path.is_relative())
        .map(|path| directory.join(path))
        .filter(|path| {
            let metadata = path.metadata();
            metadata.is_ok_and(|it| it.is_file() && it.len() <= LARGEST_SCRIPT)
        })
        .filter_map(|path| std::fs::read(path).map(text::from_bytes).ok())
        .collect()
}

fn port_after(text: &str, written: &str) -> Option<u16> {
    let rest = text.split_once(written)?.1.trim_start_matches(['}', '"']);
    let rest = rest.strip_prefix([':', ' '])?;
    let digits = rest.split(|c: char| !c.is_ascii_digit()).next()?;
    digits.parse().ok()
}

fn describe(suite: &str, used: &AddressUse) -> Unreachable {
    let port = used.port.map_or("PORT".into(), |port| port.to_string());
    let name = if used.written == OWN_VARIABLE {
        "instance".into()
    } else if suite.contains('.') {
        format!("peers.[{suite}]")
    } else {
        format!("peers.{suite}")
    };
    let variable = match used.port {
        Some(port) => port_variable(suite, port),
        None => suite_variable(suite, "PORT_<PORT>"),
    };
    let or_variable = if used.is_variable {
        format!(" or use `{variable}`")
    } else {
        String::new()
    };
    Unreachable {
        problem: format!(
            "the command uses `{}`, but the workstation has no route to {suite}",
            used.written
        ),
        advice: format!(
            "Write `{{{{{name}.ports.{port}}}}}`{or_variable}: it is a HOST:PORT that works from the workstation."
        ),
    }
}
