//! [`Simulation`] is all that a test uses. `command` runs the core as the command line does, and
//! `screen` keeps the reporter's output. `plugins` connects the core to the `machines`, whose
//! commands `shell` interprets.

mod command;
mod exploration;
mod machines;
mod monitor;
mod playbooks;
mod plugins;
mod power;
mod screen;
mod shell;

use std::fmt;

use banquet_core::event::Failure;
use banquet_core::explore::{Exploration, Options};
use banquet_core::record::Runs;
use banquet_test_kit::{Directory, Ran};
use kitchen::report::{Format, Replay};

use machines::{JOURNAL, Machines};
use screen::Screen;

/// Each line is added to a `kitchen.yml` that has neither its key nor the comment `# no KEY`.
const DEFAULTS: &str = "\
driver: simulation
provisioner: {name: dummy, journal: .kitchen/journal, sleep: 1}
verifier: {name: dummy, journal: .kitchen/journal, sleep: 1}
platforms: [{name: host}]
suites: [{name: a}, {name: b}, {name: c}]
";

/// Runs commands in a project. It displays as a transcript of all its files and commands.
#[derive(Default)]
pub struct Simulation {
    /// The value of `--since` for its explorations.
    pub since: Option<String>,
    project: Option<(Directory, Machines)>,
    transcript: String,
    /// The calls that plugins got during the last command.
    calls: Vec<String>,
    /// The lines that the last exploration has shown while it ran.
    pub progress: String,
}

impl Simulation {
    /// Begins a new project with the cluster `m-host`. Each step is one item of YAML.
    pub fn steps(&mut self, steps: &[&str]) -> &mut Self {
        self.steps_with("", steps)
    }

    /// Like [`Self::steps`], with more lines at the end. Indented keys belong to the multisuite.
    pub fn steps_with(&mut self, more: &str, steps: &[&str]) -> &mut Self {
        let steps: String = steps.iter().flat_map(|it| ["  - ", it, "\n"]).collect();
        self.project(&format!("multisuites:\n- name: m\n  steps:\n{steps}{more}"))
    }

    /// Begins a new project with this `kitchen.yml`, completed by [`DEFAULTS`].
    pub fn project(&mut self, yaml: &str) -> &mut Self {
        let has_key = |line: &str| {
            let key = line.split(':').next();
            let mut lines = yaml.lines().map(|it| it.trim_start_matches("# no "));
            lines.any(|it| it.split(':').next() == key)
        };
        let defaults = DEFAULTS.split_inclusive('\n').filter(|it| !has_key(it));
        let (yaml, defaults) = (yaml.trim_end(), String::from_iter(defaults));
        let directory = Directory::default();
        // The empty lines keep the defaults out of the excerpts in error messages.
        directory.write("kitchen.yml", &format!("{yaml}\n\n\n{defaults}"));
        let machines = Machines::new(directory.path());
        self.project = Some((directory, machines));
        self.transcript += &format!("# kitchen.yml\n{yaml}\n\n");
        self
    }

    /// Replaces a text in `kitchen.yml`. The machines stay.
    #[track_caller]
    pub fn edit(&mut self, old: &str, new: &str) -> &mut Self {
        let yaml = self.files().read("kitchen.yml");
        assert!(yaml.contains(old), "{old:?} is not in\n{yaml}");
        self.files().write("kitchen.yml", &yaml.replace(old, new));
        self.transcript += &format!("# kitchen.yml: {old:?} becomes {new:?}\n\n");
        self
    }

    pub fn file(&mut self, path: &str, text: &str) -> &mut Self {
        self.files().write(path, text);
        self.transcript += &format!("# {path}\n{text}\n\n");
        self
    }

    pub fn files(&self) -> &Directory {
        &self.project.as_ref().expect("a project").0
    }

    /// Runs a command. [`Ran::out`] has both streams, as a terminal shows them.
    pub fn kitchen(&mut self, arguments: &str) -> Ran {
        let (directory, machines) = self.project.as_ref().expect("a project");
        directory.write(JOURNAL, "");
        let (call, screen) = (format!("kitchen {arguments}"), Screen::default());
        let (exit, took) = command::run(&call, directory.path(), machines, &screen);
        let (code, text) = (exit as i32, screen.take());
        self.calls = parse_journal(&directory.read(JOURNAL));

        let abridged = screen::normalize(&text.abridged, directory.path());
        self.transcript += &format!("$ {call}\n{abridged}");
        if !self.calls.is_empty() {
            self.transcript += &format!("[calls: {}]\n", self.calls.join(", "));
        }
        self.transcript += &format!("[exit code {code}]\n\n");
        Ran {
            call,
            code: Some(code),
            out: text.all,
            err: text.errors,
            took,
        }
    }

    /// Explores the first cluster with the settings of the file, and the options that `change` sets.
    pub fn explore(&mut self, change: impl FnOnce(&mut Options)) -> Exploration {
        self.try_explore(change).unwrap()
    }

    /// Like `explore`, but returns the reason if the exploration cannot begin.
    pub fn try_explore(
        &mut self,
        change: impl FnOnce(&mut Options),
    ) -> Result<Exploration, Failure> {
        let (directory, machines) = self.project.as_ref().expect("a project");
        directory.write(JOURNAL, "");
        let progress = Default::default();
        let results = exploration::run(
            command::session_options(directory.path(), machines, None),
            self.since.clone(),
            change,
            &progress,
        );
        self.progress = progress.into_inner();
        self.calls = parse_journal(&directory.read(JOURNAL));
        results
    }

    /// The calls with these verbs that plugins got during the last command, such as `kill a`.
    pub fn calls(&self, verbs: &[&str]) -> Vec<&str> {
        let has_verb = |call: &&str| verbs.iter().any(|it| call.split(' ').next() == Some(it));
        let calls = self.calls.iter().map(String::as_str);
        calls.filter(has_verb).collect()
    }

    /// A report that is made from the record of the last run.
    pub fn report(&self, format: Format) -> String {
        let runs = Runs::new(&self.files().path().join(".kitchen"));
        let record = runs.find(None).unwrap().events();
        Replay::read(&record).unwrap().text(format).unwrap()
    }

    #[track_caller]
    pub fn assert_reports(&self, format: Format, text: &str) {
        let report = self.report(format);
        assert!(report.contains(text), "{text:?} is not in\n{report}");
    }
}

impl fmt::Display for Simulation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.transcript)
    }
}

/// Leaves out the lines with which dummies note the end of a call.
fn parse_journal(journal: &str) -> Vec<String> {
    let is_end = |line: &str| line.starts_with("ended ") || line.starts_with("failed ");
    let calls = journal.lines().filter(|line| !is_end(line));
    calls.map(|line| line.replace("-host", "")).collect()
}
