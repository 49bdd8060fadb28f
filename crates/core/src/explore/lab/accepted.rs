//! The files of `kitchen accept`. Each finding has one with its identity, and its reproducer beside that.

use std::fs;
use std::io;
use std::path::Path;

use banquet_system::files::{if_exists, remove_if_exists, replace, with_extension};
use serde::{Deserialize, Serialize};

use crate::event::Failure;
use crate::explore::model::{ACCEPTED_DIRECTORY, Exploration, Finding, Identity, Status, refuse};
use crate::state::Format;

const LARGEST_FILE: u64 = 16 << 20;

#[derive(Serialize, Deserialize)]
pub(crate) struct Accepted {
    format: u32,
    pub cluster: String,
    /// For a finding of an upgrade: its old release.
    pub upgrade_from: Option<String>,
    pub finding: Finding,
}

impl Accepted {
    pub fn list_entries(&self) -> Vec<Identity> {
        Identity::parse_list(&self.finding.accept).unwrap_or_default()
    }

    /// Stores `finding` of `results` under the name `stem`. Returns the path of its reproducer.
    pub fn store(
        root: &Path,
        stem: &str,
        results: &Exploration,
        finding: &Finding,
    ) -> io::Result<String> {
        let path = format!("{ACCEPTED_DIRECTORY}/{stem}.yml");
        let reproducer = fs::read_to_string(root.join(&finding.reproducer));
        let reproducer = reproducer.map_err(|error| name_file(&finding.reproducer, &error))?;
        let mut finding = Finding {
            status: Status::Known,
            ..finding.clone()
        };
        let command = finding.reproduce_command("kitchen");
        finding.reproducer.clone_from(&path);
        let reproducer = reproducer.replace(&command, &finding.reproduce_command("kitchen"));
        // The lines of the members do not belong in a repository.
        finding.logs.clear();
        if let Some(diagnosis) = &mut finding.diagnosis {
            diagnosis.evidence.clear();
        }
        let accepted = Self {
            format: Format::ACCEPTED_FINDING.version,
            cluster: results.cluster.clone(),
            upgrade_from: results.upgrade.as_ref().map(|own| own.from.clone()),
            finding,
        };
        let file = root.join(&path);
        fs::create_dir_all(root.join(ACCEPTED_DIRECTORY))?;
        replace(&file, reproducer.as_bytes())?;
        let json = serde_json::to_string_pretty(&accepted)? + "\n";
        replace(&file.with_extension("json"), json.as_bytes())?;
        Ok(path)
    }

    pub fn remove(&self, root: &Path) -> io::Result<()> {
        let file = root.join(&self.finding.reproducer);
        remove_if_exists(&file.with_extension("json"))?;
        remove_if_exists(&file)
    }
}

/// In the order of their names.
pub(crate) fn list_accepted(root: &Path) -> Result<Vec<Accepted>, Failure> {
    let files = if_exists(with_extension(&root.join(ACCEPTED_DIRECTORY), "json"));
    let files = files.map_err(|error| refuse(name_file(ACCEPTED_DIRECTORY, &error)))?;
    let mut files = files.unwrap_or_default();
    files.sort();
    let read = |file: &Path| {
        let stem = file.file_stem().unwrap_or_default().to_string_lossy();
        let path = format!("{ACCEPTED_DIRECTORY}/{stem}");
        let hint = format!(
            "Restore it, or delete {path}.json and {path}.yml. The next exploration can then find this bug again."
        );
        let mut accepted = read_file(file)
            .map_err(|error| refuse(name_file(&format!("{path}.json"), &error)).hint(&hint))?;
        let reproducer = format!("{path}.yml");
        read_merged(&root.join(&reproducer))
            .map_err(|error| refuse(name_file(&reproducer, &error)).hint(&hint))?;
        accepted.finding.reproducer = reproducer;
        Ok(accepted)
    };
    files.iter().map(|file| read(file)).collect()
}

fn read_merged(file: &Path) -> io::Result<String> {
    let text = banquet_system::text::read_lossy(file, LARGEST_FILE)?;
    if text.lines().any(|line| line.starts_with("<<<<<<< ")) {
        return Err(io::Error::other("it has a merge conflict"));
    }
    Ok(text)
}

fn read_file(file: &Path) -> io::Result<Accepted> {
    let json = read_merged(file)?;
    Format::ACCEPTED_FINDING.check_json(json.as_bytes())?;
    let accepted: Accepted = serde_json::from_str(&json)?;
    // An entry without a service would accept too much.
    let entries = accepted.list_entries();
    if entries.is_empty()
        || entries
            .iter()
            .any(|own| own.suspect.is_none() && own.member.is_none())
    {
        return Err(io::Error::other(
            "its `accept` must have entries with `rule`, and with `suspect` or `member`",
        ));
    }
    Ok(accepted)
}

fn name_file(path: &str, error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("read {path}: {error}"))
}
