//! Settings, those of kitchen-verifier-serverspec, and the command lines that they make.

use std::collections::BTreeMap;
use std::path::PathBuf;

use banquet_sdk::lenient::{List, Seconds, Text};
use banquet_sdk::{Context, Error, Result, Tests};
use banquet_sdk_tools::tool::lookup::tests_in;
use banquet_sdk_tools::tool::text_variables;
use banquet_sdk_tools::with_defaults;
use schemars::JsonSchema;
use serde::Deserialize;
use shell_words::quote;

pub(crate) const INSTALL: &str = "Install it in a converge (Debian, Ubuntu: the package ruby-serverspec; \
                       elsewhere: gem install serverspec), or name a command that does with \
                       `custom_install_command`.";

with_defaults! {
    /// Settings of the verifier.
    #[derive(Debug, Deserialize, JsonSchema)]
    #[serde(default)]
    pub struct Config {
        /// Whether RSpec runs on the instance. Otherwise it runs on the workstation, with the
        /// instance's address in the environment.
        pub remote_exec: bool = true,
        /// Patterns of specification files: on the instance below `default_path`, where they must be
        /// already; on the workstation below the configuration's directory. Default: those of the
        /// suite's tests.
        pub patterns: List<String>,
        /// Whether the suite's own tests are sent and run, whatever `patterns` says.
        pub default_pattern: bool,
        /// Directory in which RSpec runs on the instance; on the workstation the one where it looks for
        /// specification files and `spec_helper`.
        pub default_path: String = "/tmp/kitchen".into(),
        /// Whether `default_path` is removed after the tests.
        pub remove_default_path: bool,
        /// Seconds before the tests.
        pub sleep: Seconds,
        /// Output format of RSpec.
        pub format: String = "documentation".into(),
        /// Whether the output has colours.
        pub color: bool = true,
        /// Further arguments of `rspec`, for a shell.
        pub extra_flags: Option<String>,
        /// Variables of the tests.
        pub env_vars: BTreeMap<String, Text>,
        /// Directory with the program `rspec`; default: looked up on the PATH.
        pub rspec_path: Option<String>,
        /// Command that runs the tests instead of `rspec`. If it starts RSpec, the report has the
        /// single tests, otherwise one.
        pub custom_serverspec_command: Option<String>,
        /// Another name of `custom_serverspec_command`, which wins.
        pub serverspec_command: Option<String>,
        /// Command that runs before the tests.
        pub additional_serverspec_command: Option<String>,
        /// Command that installs Serverspec, run before the first tests, on the instance as root.
        pub custom_install_command: Option<String>,
        /// Another command that runs after `custom_install_command`.
        pub additional_install_command: Option<String>,
        /// Gemfile of the workstation that Bundler installs before the first tests, on the instance.
        pub gemfile: Option<String>,
        /// Directory with the program `bundle`.
        pub bundler_path: Option<String>,
        /// Not supported: it would run a script of another repository instead of RSpec.
        pub require_runner: bool,
        /// Not supported, as `require_runner`.
        pub runner_url: Option<String>,
        /// Without effect: the kitchen installs only what you ask for.
        pub test_serverspec_installed: bool = true,
        /// Without effect: output is always shown as it comes.
        pub live_stream: Option<serde_json::Value>,
        /// Without effect.
        pub shellout_opts: Option<serde_json::Value>,
    }
}

impl Config {
    /// The settings; an error names what cannot be done.
    pub fn of(cx: &Context) -> Result<Self> {
        let mut config: Self = cx.config()?;
        config.patterns.0.iter_mut().for_each(remove_shell_quotes);
        if config.require_runner {
            let message = "runners of other repositories are not fetched";
            return Err(Error::config("/require_runner", message).hint(
                "Name the files by `patterns`, or the runner by `custom_serverspec_command`.",
            ));
        }
        Ok(config)
    }

    /// The user's own command, where there is one.
    pub(crate) fn custom(&self) -> Option<&str> {
        let command = self.custom_serverspec_command.as_ref();
        command
            .or(self.serverspec_command.as_ref())
            .map(String::as_str)
    }

    /// Whether the tests are those of the suite's directory.
    pub(crate) fn own_tests(&self) -> bool {
        self.default_pattern || self.patterns.0.is_empty()
    }

    pub(crate) fn rspec(&self) -> String {
        program(self.rspec_path.as_deref(), "rspec")
    }

    pub(crate) fn bundle(&self) -> String {
        program(self.bundler_path.as_deref(), "bundle")
    }

    /// Variables of the tests.
    pub fn variables(&self) -> BTreeMap<String, String> {
        text_variables(&self.env_vars).collect()
    }

    /// The words that run the files of `patterns` and write a report. `quote` is that of the shell.
    pub fn command(
        &self,
        default_path: &str,
        patterns: &[String],
        report: &str,
        quote: fn(&str) -> std::borrow::Cow<'_, str>,
    ) -> String {
        let mut line = format!(
            "{} --format {} --format json --out {} --default-path {}",
            quote(&self.rspec()),
            quote(&self.format),
            quote(report),
            quote(default_path)
        );
        if self.color {
            line += " --color";
        }
        // For `require 'spec_helper'`.
        line += &format!(" -I {}", quote(default_path));
        if let Some(flags) = &self.extra_flags {
            line += &format!(" {flags}");
        }
        line + &format!(" --pattern {}", quote(&patterns.join(",")))
    }
}

/// Options for an RSpec that the user's own command starts, by its variable `SPEC_OPTS`; the
/// formats of its command line give way to them.
pub fn spec_opts(format: &str, report: &str) -> String {
    format!(
        "--format {} --format json --out {}",
        quote(format),
        quote(report)
    )
}

/// kitchen-verifier-serverspec passes patterns to a shell, so projects quote them to protect `**`.
fn remove_shell_quotes(pattern: &mut String) {
    if pattern.contains(['\'', '"'])
        && let Ok([word]) = shell_words::split(pattern).as_deref()
    {
        pattern.clone_from(word);
    }
}

fn program(directory: Option<&str>, name: &str) -> String {
    match directory {
        Some(directory) => format!("{}/{name}", directory.trim_end_matches('/')),
        None => name.to_owned(),
    }
}

/// The specification files of the suite, by its directory.
pub fn own(directory: PathBuf) -> Result<Tests> {
    tests_in(directory, "*_spec.rb", |path| path.ends_with("_spec.rb"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_has_both_formats_and_all_patterns() {
        let config = Config {
            rspec_path: Some("/opt/bin/".into()),
            extra_flags: Some("-I 'a b'".into()),
            patterns: List(vec!["x".into()]),
            ..Config::default()
        };
        assert_eq!(
            config.command(
                "/tmp/kitchen",
                &["a/*_spec.rb".into(), "b c".into()],
                "/tmp/r.json",
                quote
            ),
            "/opt/bin/rspec --format documentation --format json --out /tmp/r.json --default-path \
             /tmp/kitchen --color -I /tmp/kitchen -I 'a b' --pattern 'a/*_spec.rb,b c'"
        );
    }
}
