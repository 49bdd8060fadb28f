//! The errors and warnings of the tool, and the kitchen's error for a call that has failed.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use banquet_sdk::{Error, ErrorKind};
use banquet_system::os;
use regex::Regex;
use serde::Deserialize;

/// The summaries that always mean a mistake in the files, even if they name no place.
const MISTAKES: [&str; 12] = [
    "Backend initialization required",
    "Can't ask approval for state migration",
    "Failed to read variables file",
    "Invalid backend configuration argument",
    "Invalid value for input variable",
    "Missing required argument",
    "No configuration files",
    "No value for required variable",
    "Reference to undeclared",
    "Unreadable module directory",
    "Unsupported ",
    "Value for undeclared variable",
];
/// The summaries that name a place in the files, although the network may be at fault.
const DOWNLOADS: [&str; 2] = ["Failed to download module", "Error accessing remote module"];
/// The summaries that say that the module needs more than the last `init` has installed.
const NOT_INSTALLED: [&str; 8] = [
    "Could not load plugin",
    "Could not satisfy plugin requirements",
    "Inconsistent dependency lock file",
    "Missing required provider",
    "Module not installed",
    "Module source has changed",
    "Module version requirements have changed",
    "Required plugins are not installed",
];
const LOCKED: [&str; 2] = ["Error acquiring the state lock", "Error locking state"];
/// Later errors are only counted.
const SHOWN: usize = 5;
/// Lines that are shown of output without diagnostics.
const LAST_LINES: usize = 20;

/// A diagnostic in the tool's JSON.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Diagnostic {
    severity: String,
    summary: String,
    detail: String,
    /// The resource whose provider has reported it.
    address: Option<String>,
    range: Option<Range>,
    snippet: Option<Snippet>,
}

#[derive(Clone, Debug, Deserialize)]
struct Range {
    filename: String,
    start: Position,
}

#[derive(Clone, Debug, Deserialize)]
struct Position {
    line: u64,
}

#[derive(Clone, Debug, Deserialize)]
struct Snippet {
    /// The header of the block, such as `provider "aws"`.
    context: Option<String>,
}

impl Diagnostic {
    pub fn is_error(&self) -> bool {
        self.severity == "error"
    }

    /// The errors in the plain output of commands and versions without JSON.
    pub fn parse_errors(text: &str) -> Vec<Self> {
        static PLACE: LazyLock<Regex> = LazyLock::new(|| {
            let pattern = r"(?m)^ +on (.+) line (\d+)(?:, in (.+))?:\n(?: +.*\n)*";
            Regex::new(pattern).expect("a valid pattern")
        });
        let parse = |block: &str| {
            let (summary, rest) = block.split_once('\n').unwrap_or((block, ""));
            let place = PLACE.captures(rest);
            let range = place.as_ref().map(|it| Range {
                filename: it[1].into(),
                start: Position {
                    line: it[2].parse().unwrap_or_default(),
                },
            });
            let context = place.and_then(|it| Some(it.get(3)?.as_str().into()));
            Self {
                severity: "error".into(),
                summary: summary.trim().into(),
                detail: PLACE.replace(rest, "").trim().into(),
                address: None,
                range,
                snippet: Some(Snippet { context }),
            }
        };
        let text = format!("\n{}", text.replace('\r', ""));
        text.split("\nError: ").skip(1).map(parse).collect()
    }

    fn has_summary(&self, beginnings: &[&str]) -> bool {
        beginnings.iter().any(|it| self.summary.starts_with(it))
    }

    /// Whether a second run cannot help. The errors of providers point to the files too.
    fn is_mistake(&self) -> bool {
        let context = self.snippet.as_ref().and_then(|it| it.context.as_deref());
        let is_from_provider =
            self.address.is_some() || context.is_some_and(|it| it.starts_with("provider "));
        self.has_summary(&MISTAKES)
            || (self.range.is_some() && !is_from_provider && !self.has_summary(&DOWNLOADS))
    }

    /// `FILE:LINE: RESOURCE: SUMMARY`. The tool's file names count from `module`.
    pub fn headline(&self, module: &Path) -> String {
        let place = self.range.iter().map(|range| {
            let file = os::slashed(&module.join(&range.filename));
            format!("{file}:{}", range.start.line)
        });
        let parts = place
            .chain(self.address.clone())
            .chain([self.summary.clone()]);
        Vec::from_iter(parts).join(": ")
    }

    fn describe(&self, module: &Path) -> String {
        let details = self.detail.lines().filter(|line| !line.trim().is_empty());
        details.fold(self.headline(module), |text, line| {
            format!("{text}\n  {line}")
        })
    }
}

/// A call that has ended with an error.
#[derive(Debug)]
pub(crate) struct Failed {
    pub title: String,
    pub exit_code: i32,
    pub was_cut_short: bool,
    pub errors: Vec<Diagnostic>,
    pub stderr: String,
    /// Whether it has begun to change resources, so that its files were accepted.
    pub has_begun: bool,
    pub module: PathBuf,
}

impl Failed {
    pub fn is_locked(&self) -> bool {
        self.errors.iter().any(|it| it.has_summary(&LOCKED))
    }

    pub fn needs_init(&self) -> bool {
        self.errors.iter().any(|it| it.has_summary(&NOT_INSTALLED))
    }

    /// The error has the kind `otherwise`, unless the files, a lock or a signal are at fault.
    pub fn into_error(mut self, otherwise: ErrorKind) -> Error {
        let is_mistake = !self.has_begun && self.errors.iter().any(Diagnostic::is_mistake);
        let kind = if is_mistake {
            ErrorKind::Config
        } else if self.is_locked() || self.was_cut_short {
            ErrorKind::Machine
        } else {
            otherwise
        };
        // The first mistake is the cause, and the tool repeats some of them.
        self.errors.sort_by_key(|it| !it.is_mistake());
        let mut texts: Vec<String> = self
            .errors
            .iter()
            .map(|it| it.describe(&self.module))
            .collect();
        texts.dedup();
        if texts.len() > SHOWN {
            let more = texts.drain(SHOWN..).count();
            texts.push(format!("and {more} more"));
        }
        if texts.is_empty() {
            let lines: Vec<&str> = self
                .stderr
                .lines()
                .filter(|it| !it.trim().is_empty())
                .collect();
            let ending = match self.exit_code {
                code @ 129.. => format!("it was killed by signal {}", code - 128),
                code if self.was_cut_short => {
                    format!("it ended without a result, with exit code {code}")
                }
                code => format!("exit code {code}"),
            };
            texts.push(ending);
            texts.extend(
                lines[lines.len().saturating_sub(LAST_LINES)..]
                    .iter()
                    .map(|it| format!("  {it}")),
            );
        }
        let mut error = Error::new(kind, format!("{}: {}", self.title, texts.join("\n")));
        error.exit_code = Some(self.exit_code).filter(|code| *code != 0);
        error.with_hints(self.hints())
    }

    fn hints(&self) -> Vec<String> {
        let hints = [
            (
                "No value for required variable",
                "Give it a value under `variables` of the driver.",
            ),
            (
                "Can't ask approval for state migration",
                "The module's directory has a local state, which the kitchen does not copy to the backend. Migrate or remove it.",
            ),
            (
                "Required plugins are not installed",
                "Terraform and OpenTofu overwrite each other's `.terraform.lock.hcl`. Do not run both on one module at a time.",
            ),
            (
                "Backend initialization required",
                "The backend has changed since `kitchen create`. Restore it, and run `kitchen destroy` first.",
            ),
        ];
        let applies = |summary: &str| self.errors.iter().any(|it| it.has_summary(&[summary]));
        let hints = hints.into_iter().filter(|(summary, _)| applies(summary));
        hints.map(|(_, hint)| hint.into()).collect()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn error(errors: Vec<Diagnostic>, has_begun: bool) -> Error {
        let failed = Failed {
            title: "tofu apply".into(),
            exit_code: 1,
            was_cut_short: false,
            errors,
            stderr: "panic: oh\n".into(),
            has_begun,
            module: "infra".into(),
        };
        failed.into_error(ErrorKind::Action)
    }

    #[test]
    fn plain_errors_have_their_file_and_line() {
        let text = "Intro\n\nError: Unclosed block\n\n  on a b.tf line 7, in resource \"x\":\n   7: resource \"x\" {\n\n\
                    There is no brace.\n\nError: Other\n";
        let error = error(Diagnostic::parse_errors(text), false);
        let expected = "tofu apply: infra/a b.tf:7: Unclosed block\n  There is no brace.\nOther";
        assert_eq!(
            (error.kind, error.message.as_str()),
            (ErrorKind::Config, expected)
        );
    }

    #[test]
    fn only_mistakes_in_files_are_errors_of_the_configuration() {
        let range = json!({"filename": "main.tf", "start": {"line": 1}});
        let provider = json!({"context": "provider \"aws\""});
        for (diagnostic, has_begun, kind) in [
            (
                json!({"summary": "Invalid index", "range": range}),
                false,
                ErrorKind::Config,
            ),
            (
                json!({"summary": "Invalid index", "range": range}),
                true,
                ErrorKind::Action,
            ),
            (
                json!({"summary": "Value for undeclared variable"}),
                false,
                ErrorKind::Config,
            ),
            (
                json!({"summary": "403", "range": range, "address": "data.a.b"}),
                false,
                ErrorKind::Action,
            ),
            (
                json!({"summary": "No route", "range": range, "snippet": provider}),
                false,
                ErrorKind::Action,
            ),
            (
                json!({"summary": "Failed to download module", "range": range}),
                false,
                ErrorKind::Action,
            ),
            (
                json!({"summary": "Error acquiring the state lock"}),
                false,
                ErrorKind::Machine,
            ),
        ] {
            let errors = vec![serde_json::from_value(diagnostic.clone()).unwrap()];
            assert_eq!(error(errors, has_begun).kind, kind, "{diagnostic}");
        }
    }

    #[test]
    fn a_crash_shows_the_last_lines() {
        assert_eq!(
            error(Vec::new(), false).message,
            "tofu apply: exit code 1\n  panic: oh"
        );
    }
}
