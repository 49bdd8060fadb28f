//! The parts of the documentation that `kitchen help` prints.
//!
//! The program embeds a generated copy of them instead of the pages, so that editing a page does
//! not recompile this crate. `kitchen help --markdown .` writes the copy, and a test compares it.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use serde::{Deserialize, Serialize};

/// The path of the generated copy in the repository.
pub const PATH: &str = "src/cli/reference/excerpts.json";

/// The technologies of the built-in plugins. Each has a [page](readme_path).
pub const TECHNOLOGIES: [&str; 28] = [
    "ansible",
    "bats",
    "busser",
    "chef",
    "compose",
    "docker",
    "dummy",
    "ec2",
    "exec",
    "external",
    "goss",
    "inspec",
    "kubernetes",
    "metal",
    "openstack",
    "pester",
    "proxy",
    "puppet",
    "qemu",
    "salt",
    "sandbox",
    "serverspec",
    "shell",
    "ssh",
    "terraform",
    "testinfra",
    "vagrant",
    "winrm",
];

#[derive(Deserialize, Serialize)]
pub struct Excerpts {
    /// The text of docs/reference/exit-codes.md.
    pub exit_codes: String,
    /// The meaning of each warning code, from docs/guides/gate-warnings.md.
    pub warnings: BTreeMap<String, String>,
    /// The YAML blocks of each plugin's README, by technology.
    pub examples: BTreeMap<String, Vec<String>>,
}

impl Excerpts {
    pub fn embedded() -> Self {
        serde_json::from_str(include_str!("excerpts.json")).expect("excerpts.json is generated")
    }

    /// Extracts them from the pages of the repository at `root`.
    pub fn read_pages(root: &Path) -> io::Result<Self> {
        let mut examples = BTreeMap::new();
        for technology in TECHNOLOGIES {
            let page = std::fs::read_to_string(root.join(readme_path(technology)))?;
            let blocks = page.split("```yaml\n").skip(1);
            let blocks = blocks.filter_map(|rest| rest.split("```").next());
            examples.insert(technology.to_owned(), blocks.map(str::to_owned).collect());
        }
        Ok(Self {
            exit_codes: std::fs::read_to_string(root.join("docs/reference/exit-codes.md"))?,
            warnings: read_warnings(&std::fs::read_to_string(
                root.join("docs/guides/gate-warnings.md"),
            )?),
            examples,
        })
    }
}

/// Each code is a heading, and the next paragraph is its meaning.
fn read_warnings(page: &str) -> BTreeMap<String, String> {
    let entries = page.split("\n### `").skip(1);
    entries
        .filter_map(|entry| {
            let (code, rest) = entry.split_once('`')?;
            // The help prints it after a colon.
            let mut meaning = rest.split("\n\n").nth(1)?.replace('\n', " ");
            meaning.get_mut(..1)?.make_ascii_lowercase();
            Some((code.to_owned(), meaning))
        })
        .collect()
}

pub fn readme_path(technology: &str) -> String {
    match technology {
        "compose" => "docs/reference/compose.md".to_owned(),
        _ => format!("plugins/{technology}/README.md"),
    }
}
