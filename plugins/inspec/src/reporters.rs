//! InSpec's reporters: those that the user wants, and the JSON report that becomes the cases.

use std::path::{Path, PathBuf};

use banquet_sdk::{Context, Error, Result};
use serde_json::{Map, Value};

/// The reporters of one run.
#[derive(Debug, PartialEq)]
pub(crate) struct Reporters {
    /// The values of `--reporter`.
    pub arguments: Vec<String>,
    /// Where the user wants the JSON report. InSpec takes each reporter once, and instances that
    /// are verified at the same time may share this path, so it gets a copy.
    json_copy: Option<PathBuf>,
}

impl Reporters {
    /// `named` are from the verifier's settings, `configured` from the user's `config.json`.
    pub fn new(named: Vec<String>, configured: Option<&Map<String, Value>>, report: &Path) -> Self {
        let mut arguments = named;
        if arguments.is_empty() && configured.is_none() {
            arguments.push("cli".into());
        }
        let json_copy = arguments
            .iter()
            .find_map(|it| it.strip_prefix("json:"))
            .or_else(|| configured?.get("json")?.get("file")?.as_str())
            .filter(|path| path.trim() != "-")
            .map(PathBuf::from);
        arguments.retain(|it| it.split(':').next() != Some("json"));
        arguments.push(format!("json:{}", report.display()));
        Self {
            arguments,
            json_copy,
        }
    }

    /// Writes the JSON report to the file that the user named, if any.
    pub fn copy_report(&self, cx: &Context, report: &str) -> Result<()> {
        let Some(path) = self.json_copy.as_ref().map(|path| cx.root.join(path)) else {
            return Ok(());
        };
        std::fs::create_dir_all(path.parent().unwrap_or(&cx.root))
            .and_then(|()| std::fs::write(&path, report))
            .map_err(|error| Error::from(error).while_doing(format!("write {}", path.display())))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_json_report_is_always_private_and_copied_on_request() {
        let configured = json!({"json": {"file": "user.json"}});
        for (named, configured, arguments, copy) in [
            ("", None, "cli json:/r", None),
            ("cli junit:a.xml", None, "cli junit:a.xml json:/r", None),
            ("json:out.json cli", None, "cli json:/r", Some("out.json")),
            ("json:-", None, "json:/r", None),
            ("", configured.as_object(), "json:/r", Some("user.json")),
        ] {
            let named = named.split_whitespace().map(String::from).collect();
            let reporters = Reporters::new(named, configured, Path::new("/r"));
            assert_eq!(reporters.arguments.join(" "), arguments);
            assert_eq!(reporters.json_copy, copy.map(PathBuf::from));
        }
    }
}
