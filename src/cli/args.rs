//! The command line, as clap takes it. Options are Test Kitchen's (lib/kitchen/cli.rb) and ours.

pub(super) mod examples;

use std::path::PathBuf;
use std::time::Duration;

use banquet_core::plan::{self, DestroyPolicy};
use clap::{Args, ValueEnum, ValueHint};
use clap_complete::engine::ArgValueCompleter;

use super::completion;
use super::partition::Split;
use crate::report::Level;

/// What `-c` without a number means: no limit. Test Kitchen's MAX_CONCURRENCY.
pub const ALL: usize = 9999;

// Which clusters and instances.
#[derive(Args, Clone, Debug, Default)]
pub struct Names {
    /// Clusters or instances, each as a name or a regular expression [default: all]
    #[arg(value_name = "NAME|REGEXP|all", add = ArgValueCompleter::new(completion::names))]
    pub names: Vec<String>,
}

impl Names {
    pub fn of(names: impl IntoIterator<Item = impl Into<String>>) -> Self {
        let names = names.into_iter().map(Into::into).collect();
        Self { names }
    }

    /// Whether they name everything.
    pub fn are_all(&self) -> bool {
        self.names.is_empty() || self.names == ["all"]
    }
}

// Options of every command that reads a configuration.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Output")]
pub struct Common {
    /// Least important messages to show: debug, info, warn, error, fatal
    #[arg(
        short,
        long,
        env = "KITCHEN_LOG",
        hide_env = true,
        value_name = "LEVEL"
    )]
    pub log_level: Option<String>,
    /// Empty the log files first: true or false [default: true]
    #[arg(
        long,
        env = "KITCHEN_LOG_OVERWRITE",
        hide_env = true,
        value_name = "BOOL",
        value_parser = lenient_bool,
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true"
    )]
    pub log_overwrite: Option<bool>,
    /// Use colours even if the output is no terminal; `--no-color` uses none
    #[arg(
        long,
        value_name = "BOOL",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true",
        hide_possible_values = true
    )]
    pub color: Option<bool>,
    /// Directory of the tests [default: test/integration]
    #[arg(short, long, value_name = "DIR", help_heading = "Configuration")]
    pub test_base_path: Option<PathBuf>,
    /// Treat warnings about the configuration as errors
    #[arg(long, help_heading = "Configuration")]
    pub strict: bool,
    /// The value of `-C`, which suggested commands repeat.
    #[arg(from_global)]
    pub directory: Option<PathBuf>,
    /// A kitchen file that the command itself has chosen.
    #[arg(skip)]
    pub file: Option<PathBuf>,
}

impl Common {
    /// The level, and a warning where it is none: then it is `info`, as in Test Kitchen.
    pub fn level(&self) -> (Level, Option<String>) {
        let Some(text) = self.log_level.as_deref().filter(|text| !text.is_empty()) else {
            return (Level::Info, None);
        };
        match Level::from_str(text, true) {
            Ok(level) => (level, None),
            Err(_) if super::trace::is_filter(text) => (Level::Info, None),
            Err(_) => (
                Level::Info,
                Some(format!(
                    "WARNING - invalid log level specified: \"{text}\" - reverting to :info log level."
                )),
            ),
        }
    }
}

// Options of commands that change machines.
#[derive(Args, Clone, Debug)]
pub struct Act {
    #[command(flatten)]
    pub names: Names,
    #[command(flatten)]
    pub pace: Pace,
    #[command(flatten)]
    pub common: Common,
}

#[derive(Args, Clone, Debug)]
pub struct Verify {
    // Before the options of `act`, which have headings.
    /// Fail if there are no tests, instead of warning
    #[arg(long)]
    pub require_tests: bool,
    /// As other commands that change machines.
    #[command(flatten)]
    pub act: Act,
}

// How much at once, and when to stop.
#[derive(Args, Clone, Debug, Default)]
pub struct Pace {
    /// Work on up to N clusters or instances at once, or on all without N
    #[arg(
        short,
        long,
        value_name = "N",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "9999"
    )]
    pub concurrency: Option<usize>,
    /// All at once (old form of `-c`)
    #[arg(short, long, hide = true)]
    pub parallel: bool,
    /// Stop everything at the first failure
    #[arg(short, long)]
    pub fail_fast: bool,
    /// Let `any:`, `half:` and so on choose the same members as in the run that printed N
    #[arg(long, value_name = "N")]
    pub seed: Option<u32>,
    /// As `-l debug`, and the tools of provisioners and verifiers print details too
    #[arg(short = 'D', long)]
    pub debug: bool,
    /// Wait if another process works on the same cluster or instance
    #[arg(long)]
    pub wait: bool,
    /// Answer every step `approve` with yes
    #[arg(long)]
    pub approve: bool,
    /// For `kitchen serve`: the directory for the record, whose name is the id of the run
    #[arg(long, hide = true, value_name = "DIR")]
    pub served: Option<PathBuf>,
    /// For `kitchen serve`: `--gate` for `converge` and `verify`
    #[arg(long, hide = true, requires = "served")]
    pub served_gate: bool,
    /// For `kitchen serve`: the user who asked for the run
    #[arg(long, hide = true, requires = "served", value_name = "NAME")]
    pub served_for: Option<String>,
    #[command(flatten)]
    pub split: Split,
    /// How it is reported.
    #[command(flatten)]
    pub reporting: Reporting,
}

// How a run is reported, and which reports are written of it.
#[derive(Args, Clone, Debug, Default)]
#[command(next_help_heading = "Reports")]
pub struct Reporting {
    /// Print only failures and the summary, at the end
    #[arg(long, conflicts_with_all = ["verbose", "format"])]
    pub quiet: bool,
    /// Print details, as `-l debug` does
    #[arg(long)]
    pub verbose: bool,
    #[command(flatten)]
    pub display: Display,
    /// json: each event as a line of JSON, as in the record, for programs
    #[arg(long, value_enum, value_name = "FORMAT")]
    pub format: Option<Shown>,
    /// Write a JUnit report to FILE
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub junit: Option<PathBuf>,
    /// Write an HTML report to FILE, as one page
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub html: Option<PathBuf>,
}

// What a terminal shows of a cluster's steps.
#[derive(Args, Clone, Debug, Default)]
pub struct Display {
    /// On a terminal, `auto` shows one line for each step of a cluster, and `plain` all output
    #[arg(
        long,
        value_enum,
        value_name = "MODE",
        env = "KITCHEN_PROGRESS",
        hide_env = true,
        hide_possible_values = true
    )]
    pub progress: Option<Progress>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Progress {
    Auto,
    Plain,
}

/// Forms in which a run is reported while it goes on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Shown {
    /// Text for people
    Text,
    /// One JSON object per event, for programs
    Json,
}

impl Pace {
    /// How many subjects at once, at least 1.
    pub fn at_once(&self) -> usize {
        let parallel = if self.parallel { ALL } else { 1 };
        self.concurrency.unwrap_or(parallel).max(1)
    }
}

/// When `test` destroys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Destroy {
    /// If all steps passed.
    Passing,
    /// In any case.
    Always,
    /// Not at all.
    Never,
}

impl From<Destroy> for DestroyPolicy {
    fn from(destroy: Destroy) -> Self {
        match destroy {
            Destroy::Passing => Self::Passing,
            Destroy::Always => Self::Always,
            Destroy::Never => Self::Never,
        }
    }
}

#[derive(Args, Clone, Debug)]
pub struct Test {
    #[command(flatten)]
    pub names: Names,
    /// When to destroy afterwards
    #[arg(short, long, value_name = "WHEN", default_value = "passing")]
    pub destroy: Destroy,
    /// Wait at the first failure, with faults in force and ports open, until Enter or
    /// `kitchen heal` [default: 30m]
    #[arg(long, value_name = "DURATION", value_parser = hold_limit, conflicts_with_all = ["shrink", "mutate", "served"])]
    #[arg(num_args = 0..=1, require_equals = true, default_missing_value = "30m")]
    pub hold: Option<Duration>,
    /// Fail if a verify finds no tests, instead of warning
    #[arg(long, help_heading = "Release gates")]
    pub require_tests: bool,
    #[command(flatten)]
    pub pace: Pace,
    /// Find the fewest faults of `chaos` with which the test still fails
    #[arg(long, conflicts_with_all = ["from", "resume", "failed", "no_recreate", "destroy", "junit", "html"])]
    #[arg(help_heading = "Repeat with changes")]
    pub shrink: bool,
    /// After a pass, repeat the test without one converge or one member at a time, and report
    /// the changes that no check notices
    #[arg(long, conflicts_with_all = ["shrink", "from", "until", "resume", "failed", "no_recreate", "reuse"])]
    #[arg(help_heading = "Repeat with changes")]
    pub mutate: bool,
    /// Write a configuration if there is none
    #[arg(long, hide = true)]
    pub auto_init: bool,
    #[command(flatten)]
    pub part: Part,
    #[command(flatten)]
    pub common: Common,
}

// Which part of a cluster's steps `test` runs.
#[derive(Args, Clone, Debug, Default)]
#[command(next_help_heading = "Steps of a cluster")]
pub struct Part {
    /// Begin at STEP: a number or a name
    #[arg(long, value_name = "STEP", conflicts_with = "resume", add = ArgValueCompleter::new(completion::steps))]
    pub from: Option<String>,
    /// End after STEP
    #[arg(long, value_name = "STEP", add = ArgValueCompleter::new(completion::steps))]
    pub until: Option<String>,
    /// Begin at the step that failed last time
    #[arg(long)]
    pub resume: bool,
    /// Keep existing machines
    #[arg(long)]
    pub no_recreate: bool,
    /// Run only the step that failed last time, and keep the machines
    #[arg(long, conflicts_with_all = ["from", "until", "resume"])]
    pub failed: bool,
    /// Skip the steps whose inputs have not changed
    #[arg(long, overrides_with = "no_reuse", conflicts_with_all = ["from", "resume", "no_recreate", "failed"])]
    pub reuse: bool,
    /// Run all steps, even if the configuration has `reuse`
    #[arg(long)]
    pub no_reuse: bool,
    /// For release gates: a weak or flaky pass fails; implies `--strict` and `--require-tests`
    #[arg(long, overrides_with = "no_gate", help_heading = "Release gates")]
    pub gate: bool,
    /// Accept weak passes, even if the configuration has `gate`
    #[arg(long, help_heading = "Release gates")]
    pub no_gate: bool,
}

impl Part {
    /// What the plan is asked for.
    pub fn options(&self, destroy: Destroy) -> plan::Options {
        plan::Options {
            from: self.from.clone(),
            until: self.until.clone(),
            resume: self.resume,
            no_recreate: self.no_recreate,
            destroy: destroy.into(),
            failed: self.failed,
            reuse: (self.reuse || self.no_reuse).then_some(self.reuse),
            snapshot: String::new(),
            gate: self.gate,
            no_gate: self.no_gate,
            only_warns: false,
        }
    }

    /// The options that leave out a part of the test, with their values.
    pub fn partial_options(&self) -> Vec<String> {
        let flags = [
            (self.reuse, "--reuse"),
            (self.resume, "--resume"),
            (self.failed, "--failed"),
            (self.no_recreate, "--no-recreate"),
        ];
        let flags = flags.into_iter().filter(|it| it.0).map(|it| it.1.into());
        let steps = [("--from", &self.from), ("--until", &self.until)].into_iter();
        flags
            .chain(steps.filter_map(|(name, step)| Some(format!("{name} {}", step.as_ref()?))))
            .collect()
    }
}

// `login` and `package`.
#[derive(Args, Clone, Debug)]
pub struct Named {
    #[command(flatten)]
    pub names: Names,
    #[command(flatten)]
    pub common: Common,
}

/// Parses a length of time on the command line.
pub fn duration(text: &str) -> Result<Duration, String> {
    banquet_sdk::values::parse_duration(text).map_err(|error| {
        let usual = "write a number with a unit: 90m, 6h, 2d";
        error.reason().unwrap_or(usual).to_owned()
    })
}

fn hold_limit(text: &str) -> Result<Duration, String> {
    match duration(text)? {
        Duration::ZERO => Err("write a time such as 10m, or leave out `--hold`".into()),
        limit => Ok(limit),
    }
}

/// As Test Kitchen reads KITCHEN_LOG_OVERWRITE: `false`, `f` and `no` are no, all else is yes.
fn lenient_bool(text: &str) -> Result<bool, std::convert::Infallible> {
    Ok(!matches!(
        text.to_lowercase().as_str(),
        "false" | "f" | "no"
    ))
}

#[cfg(test)]
mod documented;
#[cfg(test)]
mod released;
#[cfg(test)]
mod tests;
