//! The project that a command is about: configuration, matrix, plugins.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use banquet_core::config::{self, LoadOptions, Problem, Source};
use banquet_core::inspect::{self, Machine};
use banquet_core::matrix::{Instance, Selection};
use banquet_core::plan::{self, Command, Subject};
use banquet_core::state::{Maker, NewerFormat};
use banquet_core::{Environment, Session, SessionOptions};

use super::args::{Common, Names, Part};
use super::error::{CliError, print, refuse};
use super::exit::Exit;
use super::terminal::mask;

/// So many names of instances are listed.
const SHOWN: usize = 5;

/// The project of a command.
pub struct Loaded {
    pub session: Session,
    /// As asked for, for what is reported later.
    colour: Option<bool>,
    /// Whether the command is a test in the mode for release gates.
    pub is_gate: bool,
}

impl Loaded {
    /// Reads the project in the working directory; warnings are reported on standard error.
    pub fn read(common: &Common) -> Result<Self, CliError> {
        Ok(Self::quietly(common)?.with_warnings_printed())
    }

    /// For `test` and its plan. A gate refuses partial runs, and treats warnings as errors.
    pub fn read_for_test(common: &Common, part: &Part) -> Result<Self, CliError> {
        let mut loaded = Self::quietly(common)?;
        loaded.is_gate = part.gate || (loaded.session.matrix().gate && !part.no_gate);
        if !loaded.is_gate {
            return Ok(loaded.with_warnings_printed());
        }
        if let Some(option) = part.partial_options().first() {
            let hint = if part.gate {
                "Leave out one of them."
            } else {
                "The configuration has `gate: true`. Add `--no-gate` for this run."
            };
            return Err(CliError::usage(
                format!("a gate runs all steps on new machines, so it refuses {option}"),
                [hint],
            ));
        }
        config::Problems {
            list: loaded.warnings().cloned().collect(),
        }
        .finish(true)?;
        Ok(loaded.with_warnings_printed())
    }

    /// For another command than `test` that runs as a gate.
    pub fn read_for_gate(common: &Common) -> Result<Self, CliError> {
        Self::read_for_test(
            common,
            &Part {
                gate: true,
                ..Part::default()
            },
        )
    }

    /// For `destroy` and `gc`, which work whatever is wrong with the steps.
    pub fn read_for_removal(common: &Common) -> Result<Self, CliError> {
        Ok(Self::quietly_for_removal(common)?.with_warnings_printed())
    }

    pub fn quietly_for_removal(common: &Common) -> Result<Self, CliError> {
        Self::open(common, Session::open_for_removal)
    }

    /// As [`Loaded::read`], without a word.
    pub fn quietly(common: &Common) -> Result<Self, CliError> {
        Self::open(common, Session::open)
    }

    fn warnings(&self) -> impl Iterator<Item = &Problem> {
        self.session
            .configuration()
            .warnings
            .iter()
            .chain(&self.session.matrix().warnings)
    }

    fn with_warnings_printed(self) -> Self {
        // An excerpt may show lines that are not a part of the configuration, as in a second document.
        mask::secrets().learn(inspect::secrets_in_sources(
            &self.session.configuration().warnings,
        ));
        self.warnings()
            .for_each(|warning| print(warning, self.colour));
        note_newer_files(self.session.newer_plugin_cache());
        self
    }

    fn open(
        common: &Common,
        open_session: fn(SessionOptions) -> Result<Session, config::Error>,
    ) -> Result<Self, CliError> {
        let opened = open_session(options(common)?);
        match &opened {
            Ok(session) => show_printed(session.configuration().sources.iter()),
            Err(error) => {
                let places = error.problems.iter().filter_map(Problem::place);
                show_printed(places.map(|place| &place.source));
            }
        }
        Ok(Self {
            session: opened?,
            colour: common.color,
            is_gate: false,
        })
    }

    /// What the names select. Names that two instances share are only reported.
    pub fn look(&self, names: &Names) -> Result<Selection, CliError> {
        for conflict in &self.session.matrix().conflicts {
            print(conflict, self.colour);
        }
        self.named(names)
    }

    /// What the names select, for a command that acts: names that two instances share stop it,
    /// and keys that a plugin does not know are reported.
    pub fn choose(&self, names: &Names) -> Result<Selection, CliError> {
        refuse(self.session.matrix().conflicts.clone())?;
        let selection = self.named(names)?;
        let list = self.session.unknown_keys(&selection.members());
        let strict = self.session.configuration().strict || self.is_gate;
        for warning in (config::Problems { list }).finish(strict)? {
            print(&warning, self.colour);
        }
        Ok(selection)
    }

    /// What the names select for `command`: with `destroy` also what the configuration does not have
    /// any more.
    pub fn choose_for(&self, command: Command, names: &Names) -> Result<Selection, CliError> {
        if matches!(command, Command::Test | Command::Verify) {
            self.refuse_ambiguous(names)?;
        }
        if command != Command::Destroy {
            return self.choose(names);
        }
        let mut chosen = self.choose_to_destroy(names)?;
        if names.are_all() {
            chosen.add(self.made_alone());
        }
        Ok(chosen)
    }

    /// A pass of one instance must not be taken for a pass of all clusters with that member.
    fn refuse_ambiguous(&self, names: &Names) -> Result<(), CliError> {
        for name in &names.names {
            if let Some(cluster) = self.session.matrix().find_shadowed_cluster(name) {
                let multisuite = &cluster.multisuite;
                return Err(CliError::usage(
                    format!(
                        "`{name}` is an instance, and also a part of the combinations of `{multisuite}`"
                    ),
                    [format!(
                        "Write '{multisuite}-.*{name}' for those clusters, or '^{name}$' for the instance alone."
                    )],
                ));
            }
        }
        Ok(())
    }

    /// Says which instances a test of everything leaves out, since they belong to no cluster.
    pub fn print_left_out(&self) {
        let matrix = self.session.matrix();
        let alone = matrix.instances.iter().filter(|it| it.cluster.is_none());
        let alone: Vec<&str> = alone.map(|it| it.name.as_str()).collect();
        let Some(first) = alone.first().filter(|_| !matrix.clusters.is_empty()) else {
            return;
        };
        let (shown, others) = alone.split_at(alone.len().min(SHOWN));
        let names = shown.join(", ") + &plan::and_more(others.len());
        mask::note(&format!(
            "-----> Not tested, because no multisuite has them: {names}. `kitchen test {first}` tests one."
        ));
    }

    /// The instances outside of clusters that have a state: with clusters in the configuration, a
    /// command for everything leaves them out.
    fn made_alone(&self) -> Selection {
        let has_state = |it: &&Arc<Instance>| {
            let state = self.session.project().state_file(&it.name);
            it.cluster.is_none() && state.path().exists()
        };
        let instances = self.session.matrix().instances.iter();
        Selection {
            instances: instances.filter(has_state).cloned().collect(),
            ..Selection::default()
        }
    }

    /// What the names select, and what the configuration does not have any more.
    fn choose_to_destroy(&self, names: &Names) -> Result<Selection, CliError> {
        note_newer_files(self.session.newer_unconfigured_states());
        let strays = self.session.strays();
        if strays.is_empty() {
            return self.choose(names);
        }
        for name in &strays.unknown {
            let file = self.session.project().state_file(name);
            mask::note(&format!(
                "-----> {name} is not in the configuration any more, and its state does not say which \
                 driver made it: `kitchen gc` finds it by its labels. If there is no such machine, remove {}.",
                file.path().display()
            ));
        }
        let (matrix, mut chosen) = (self.session.matrix(), Selection::default());
        let all = names.names.is_empty().then_some("all");
        for name in names.names.iter().map(String::as_str).chain(all) {
            let is_configured = matrix.instances.iter().any(|it| it.name == name)
                || matrix.clusters.iter().any(|it| it.name == name);
            let stray = if is_configured {
                Selection::default()
            } else {
                strays.select(Some(name), matrix).unwrap_or_default()
            };
            if stray.is_empty() || matrix.select(Some(name)).is_ok() {
                chosen.add(self.choose(&Names::of([name]))?);
            }
            chosen.add(stray);
        }
        Ok(chosen)
    }

    fn named(&self, names: &Names) -> Result<Selection, CliError> {
        self.session.matrix().select_many(&names.names).map_err(|error| {
            if !self.session.matrix().instances.is_empty() {
                return CliError::from(error);
            }
            let hint = "The configuration (kitchen.yml) describes no instances: it needs `platforms` and `suites`.";
            CliError::usage(error.to_string(), [hint])
        })
    }

    /// The machine of `instance`. It must exist, and have been made with the configured plugins.
    pub fn existing_machine<'a>(
        &'a self,
        instance: &'a Arc<Instance>,
    ) -> Result<Machine<'a>, CliError> {
        let machine = self.session.machine(instance)?;
        let maker = Maker::of(machine.state.values());
        if let Some(made) = plan::as_made(instance, maker, self.session.registry()) {
            let (message, hints) = plan::made_otherwise(instance, &made);
            return Err(CliError::new(Exit::Config, message, hints));
        }
        if !machine.exists() {
            return Err(CliError::usage(
                format!("Instance <{}> has not yet been created", instance.name),
                [format!("Run `kitchen create {}`.", instance.name)],
            ));
        }
        Ok(machine)
    }

    /// Runs a user's own `work` on a machine. Before and after, `--reuse` stops trusting the machines.
    pub fn change_by_hand<T>(
        &self,
        instance: &Arc<Instance>,
        work: impl FnOnce() -> Result<T, CliError>,
    ) -> Result<T, CliError> {
        let marks = self.session.marks(&Subject::Instance(instance.clone()));
        marks.touch()?;
        let result = work();
        marks.touch()?;
        result
    }
}

/// Warns about files of a newer version that the command skips.
pub fn note_newer_files(refusals: impl IntoIterator<Item = impl std::fmt::Display>) {
    for refusal in refusals {
        mask::note(&format!("$$$$$$ {refusal}. {}", NewerFormat::HINT));
    }
}

/// Shows what templates printed on standard error, where it disturbs nobody who reads the output of
/// a command; each file's once.
fn show_printed<'a>(sources: impl Iterator<Item = &'a Arc<Source>>) {
    let mut shown = Vec::new();
    for source in sources.filter(|source| !source.printed.is_empty()) {
        if !shown.contains(&&source.path) {
            mask::note(source.printed.trim_end_matches('\n'));
            shown.push(&source.path);
        }
    }
}

/// Whether the project in `root` has a kitchen file under one of the usual names.
pub fn has_usual_file(root: &Path) -> bool {
    ["kitchen.yml", ".kitchen.yml"]
        .iter()
        .any(|name| root.join(name).exists())
}

pub fn working_directory() -> Result<PathBuf, CliError> {
    std::env::current_dir()
        .map_err(|error| CliError::failed(Exit::Config, "find the working directory", error))
}

/// The options of a session in the working directory.
pub fn options(common: &Common) -> Result<SessionOptions, CliError> {
    let root = working_directory()?;
    let (level, warning) = common.level();
    super::trace::set_level(level);
    if let Some(warning) = warning {
        mask::note(&format!("-----> {warning}"));
    }
    let tests = common.test_base_path.as_deref();
    let usual = LoadOptions::new(&root, Environment::current());
    Ok(SessionOptions {
        registry: crate::registry::of_project(&root),
        program: std::env::current_exe().ok(),
        secrets: mask::secrets().clone(),
        configuration: LoadOptions {
            test_base_path: tests.and_then(|path| std::path::absolute(path).ok()),
            log_level: Some(format!("{level:?}").to_lowercase()),
            strict: common.strict,
            project: common.file.clone().or(usual.project.clone()),
            ..usual
        },
    })
}
