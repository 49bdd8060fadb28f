//! The project that a command is about: configuration, matrix, plugins.

use std::sync::Arc;

use banquet_core::config::{self, LoadOptions, Problem, Severity, Source};
use banquet_core::matrix::{Instance, Selection};
use banquet_core::plan::Command;
use banquet_core::{Environment, Session, SessionOptions};

use super::args::Part;
use super::args::{Common, Names};
use super::error::{CliError, print};
use super::exit::Exit;
use super::foreseen::Foresight;
use super::newer_files;
use super::terminal::mask;
use super::unknown::{hooks, unknown_keys};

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
        if let Some(option) = part.partial_option() {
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
        Ok(loaded)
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
        mask::learn_broken(&self.session.configuration().warnings);
        self.warnings()
            .for_each(|warning| print(warning, self.colour));
        newer_files::note_plugin_cache(&self.session);
        self
    }

    fn open(
        common: &Common,
        open_session: fn(SessionOptions) -> Result<Session, config::Error>,
    ) -> Result<Self, CliError> {
        let configuration = options(common)?;
        let opened = open_session(SessionOptions {
            registry: crate::registry::of_project(&configuration.root),
            program: std::env::current_exe().ok(),
            secrets: mask::secrets().clone(),
            configuration,
        });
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
        if !self.session.matrix().conflicts.is_empty() {
            return Err(CliError::from(config::Error {
                problems: self.session.matrix().conflicts.clone(),
            }));
        }
        let selection = self.named(names)?;
        self.check_keys(&members(&selection))?;
        Ok(selection)
    }

    /// What the names select for `command`: with `destroy` also what the configuration does not have
    /// any more.
    pub fn choose_for(&self, command: Command, names: &Names) -> Result<Selection, CliError> {
        if command != Command::Destroy {
            return self.choose(names);
        }
        let mut chosen = self.choose_to_destroy(names)?;
        if names.are_all() {
            chosen.add(self.made_alone());
        }
        Ok(chosen)
    }

    /// Says which instances a test of everything leaves out, since they belong to no cluster.
    pub fn print_left_out(&self) {
        let matrix = self.session.matrix();
        let alone = matrix.instances.iter().filter(|it| it.cluster.is_none());
        let alone: Vec<&str> = alone.map(|it| it.name.as_str()).collect();
        let Some(first) = alone.first().filter(|_| !matrix.clusters.is_empty()) else {
            return;
        };
        let names = match alone.len() {
            0..=SHOWN => alone.join(", "),
            many => format!("{} and {} more", alone[..SHOWN].join(", "), many - SHOWN),
        };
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
        newer_files::note_unconfigured_states(&self.session);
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
        let mut chosen = Selection::default();
        let all = vec!["all".to_owned()];
        let names_or_all = if names.names.is_empty() {
            &all
        } else {
            &names.names
        };
        for name in names_or_all {
            let one = Names {
                names: vec![name.clone()],
            };
            let is = |it: &str| it == name;
            let exact = self
                .session
                .matrix()
                .instances
                .iter()
                .any(|it| is(&it.name))
                || self.session.matrix().clusters.iter().any(|it| is(&it.name));
            let stray = if exact {
                Selection::default()
            } else {
                strays
                    .select(Some(name), self.session.matrix())
                    .unwrap_or_default()
            };
            let nothing = self.session.matrix().select(Some(name)).is_err();
            let configured = if nothing && !stray.is_empty() {
                Selection::default()
            } else {
                self.choose(&one)?
            };
            chosen.add(configured);
            chosen.add(stray);
        }
        Ok(chosen)
    }

    /// What stops a command that makes machines: what the configuration describes is known to fail,
    /// or to test nothing.
    pub fn refuse(&self, command: Command, selection: &Selection) -> Result<(), CliError> {
        let mut problems = match command {
            Command::Destroy | Command::Heal => return Ok(()),
            _ => self.session.matrix().refusals.clone(),
        };
        // The other commands find the machines made, and check what they themselves need.
        if matches!(command, Command::Create | Command::Converge | Command::Test) {
            let foresight = Foresight {
                config: self.session.configuration(),
                matrix: self.session.matrix(),
                registry: self.session.registry(),
                project: self.session.project(),
            };
            let found = foresight.of_clusters(&selection.clusters).into_iter();
            problems.extend(found.filter(|it| it.severity == Severity::Error));
        }
        if problems.is_empty() {
            Ok(())
        } else {
            Err(CliError::from(config::Error { problems }))
        }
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

    /// Warns once of each key that a plugin of these instances does not know.
    fn check_keys(&self, instances: &[Arc<Instance>]) -> Result<(), CliError> {
        let mut list = unknown_keys(
            instances,
            self.session.registry(),
            self.session.configuration(),
        );
        let unread = hooks(self.session.configuration()).into_iter();
        list.extend(unread.filter(|it| it.severity == Severity::Warning));
        let problems = config::Problems { list };
        for warning in problems.finish(self.session.configuration().strict || self.is_gate)? {
            print(&warning, self.colour);
        }
        Ok(())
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

/// Where the configuration of the working directory is, and what the command line says of it.
pub fn options(common: &Common) -> Result<LoadOptions, CliError> {
    let root = std::env::current_dir().map_err(|error| {
        let message = format!("find the working directory: {error}");
        CliError::new(Exit::Config, message, None::<String>)
    })?;
    let (level, warning) = common.level();
    if let Some(warning) = warning {
        mask::note(&format!("-----> {warning}"));
    }
    let tests = common.test_base_path.as_deref();
    Ok(LoadOptions {
        test_base_path: tests.and_then(|path| std::path::absolute(path).ok()),
        log_level: Some(format!("{level:?}").to_lowercase()),
        strict: common.strict,
        ..LoadOptions::new(root, Environment::current())
    })
}

/// All instances of a selection.
pub fn members(selection: &Selection) -> Vec<Arc<Instance>> {
    let clusters = selection
        .clusters
        .iter()
        .flat_map(|cluster| &cluster.members);
    clusters.chain(&selection.instances).cloned().collect()
}
