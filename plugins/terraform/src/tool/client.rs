//! Finds the program, and asks for its version.

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::time::Duration;

use banquet_sdk::{Error, Result};
use banquet_sdk_tools::tool;
use banquet_system::{files, os, process};
use regex::Regex;
use serde::{Deserialize, Serialize};

const INSTALL: &str = "Install OpenTofu (https://opentofu.org/docs/intro/install/) or Terraform, or \
                       name the program with `client`.";
pub(crate) const PROGRAMS: [&str; 2] = ["terraform", "tofu"];

/// The path of the program. `client` is the setting, and `last` the program that has made the state.
pub(crate) fn find(client: Option<&str>, last: Option<&str>, root: &Path) -> Result<PathBuf> {
    let Some(client) = client else {
        let last = last.filter(|name| PROGRAMS.contains(name));
        let found = last.into_iter().chain(PROGRAMS).find_map(os::on_path);
        let missing = || Error::unsupported("neither terraform nor tofu is in the PATH");
        return found.ok_or_else(|| missing().hint(INSTALL));
    };
    let in_project = files::locate(client, root);
    let in_project = in_project.to_string_lossy();
    if client.contains(std::path::is_separator) {
        return tool::needs(&in_project, INSTALL);
    }
    tool::needs(client, INSTALL).or_else(|error| os::on_path(&in_project).ok_or(error))
}

/// The name of the program, for messages.
pub(crate) fn name(program: &Path) -> String {
    os::program_name(&tool::file_name(program)).into()
}

/// The name if the `PATH` leads to this program, and otherwise its quoted path.
pub(crate) fn name_for_shell(program: &Path) -> String {
    let name = name(program);
    if os::on_path(&name).as_deref() == Some(program) {
        name
    } else {
        os::quote(&program.to_string_lossy()).into()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Version([u32; 3]);

impl Version {
    /// Asks the program in `directory`, because version managers choose by directory.
    pub async fn query(program: &Path, directory: &Path, limit: Duration) -> Result<Option<Self>> {
        let mut command = os::command(program);
        // Terraform would wait for an answer about newer versions.
        command
            .arg("version")
            .current_dir(directory)
            .env("CHECKPOINT_DISABLE", "1");
        let printed = tokio::time::timeout(limit, process::capture(command)).await;
        let expired = |_| Error::timeout(format!("{} version", name(program)), limit);
        Ok(Self::parse(&printed.map_err(expired)??))
    }

    fn parse(text: &str) -> Option<Self> {
        static VERSION: LazyLock<Regex> = LazyLock::new(|| {
            Regex::new(r"(?:Terraform|OpenTofu) v(\d+)\.(\d+)\.(\d+)").expect("a valid pattern")
        });
        let (_, parts) = VERSION.captures(text)?.extract();
        let [major, minor, patch] = parts.map(|it| it.parse().ok());
        Some(Self([major?, minor?, patch?]))
    }

    /// The range of kitchen-terraform.
    pub fn is_supported(self) -> bool {
        (Self([0, 11, 4])..Self([2, 0, 0])).contains(&self)
    }

    /// Before 0.12, the type of a variable follows from its default.
    pub fn has_type_constraints(self) -> bool {
        self >= Self([0, 12, 0])
    }

    /// Whether `apply`, `plan` and `destroy` have `-json`.
    pub fn has_json(self) -> bool {
        self >= Self([0, 15, 3])
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [major, minor, patch] = self.0;
        write!(f, "{major}.{minor}.{patch}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_version_decides_about_support_and_json() {
        for (text, expected) in [
            ("OpenTofu v1.11.5\non linux_amd64", Some((true, true))),
            (
                "Terraform v0.12.31\n+ provider.null v3.0.0",
                Some((true, false)),
            ),
            ("Terraform v0.11.3", Some((false, false))),
            ("Terraform v2.0.0-beta1", Some((false, true))),
            ("usage: other", None),
        ] {
            let found = Version::parse(text).map(|it| (it.is_supported(), it.has_json()));
            assert_eq!(found, expected, "{text}");
        }
    }
}
