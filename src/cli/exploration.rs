//! Lets `list`, `destroy` and `gc` see the machines of an exploration. Those belong to a generated kitchen
//! file, and the project may have no other.

use banquet_core::config::LoadOptions;
use banquet_core::explore::{LOCK, PROJECT_FILE, UNFINISHED_FILE};
use banquet_core::matrix::Selection;
use banquet_core::plan::Command;
use banquet_core::state::{Found, Lock, Maker};
use banquet_core::{Environment, Session};
use banquet_sdk_tools::files::remove_if_exists;

use super::args::{Act, Common};
use super::error::CliError;
use super::exit::Exit;
use super::loaded::{self, Loaded};
use super::run;

/// The last exploration of a project, if a command must look at it.
pub struct Exploration {
    /// The options that select its file.
    pub common: Common,
    /// Whether it may have machines.
    pub is_unfinished: bool,
    pub is_running: bool,
    /// Whether the project has instances of its own, or a file with errors that the command must report.
    pub has_own_file: bool,
}

impl Exploration {
    /// Returns `None` if `KITCHEN_YAML` names a file.
    pub fn find(common: &Common) -> Result<Option<Self>, CliError> {
        let files = LoadOptions::new(loaded::working_directory()?, Environment::current());
        let is_unfinished = files.root.join(UNFINISHED_FILE).exists();
        if files.project.is_some() || !(is_unfinished || files.root.join(PROJECT_FILE).exists()) {
            return Ok(None);
        }
        let has_instances = |own: Loaded| !own.session.matrix().instances.is_empty();
        let has_own_file = loaded::has_usual_file(&files.root)
            && Loaded::quietly_for_removal(common).map_or(true, has_instances);
        if has_own_file && !is_unfinished {
            return Ok(None);
        }
        let file = if is_unfinished {
            UNFINISHED_FILE
        } else {
            PROJECT_FILE
        };
        let lock = Lock::look(&files.root.join(".kitchen"), LOCK);
        Ok(Some(Self {
            common: Common {
                file: Some(file.into()),
                ..common.clone()
            },
            is_unfinished,
            is_running: matches!(lock, Ok(Found::Held(_))),
            has_own_file,
        }))
    }

    /// Its cluster, and the further copies of that.
    pub fn select_all(&self) -> Result<Selection, CliError> {
        let session = Loaded::quietly_for_removal(&self.common)?.session;
        let mut clusters = session.matrix().clusters.clone();
        clusters.extend(session.strays().clusters);
        Ok(Selection {
            clusters,
            instances: Vec::new(),
        })
    }

    /// Destroys the machines that `act` names.
    pub fn destroy(&self, act: &Act) -> Result<Exit, CliError> {
        let act = Act {
            common: self.common.clone(),
            ..act.clone()
        };
        let exit = run::perform(Command::Destroy, &act)?;
        if exit == Exit::Success {
            self.forget_if_empty(&Loaded::quietly_for_removal(&self.common)?.session)?;
        }
        Ok(exit)
    }

    /// Removes the file of a killed exploration once it has no machine.
    pub fn forget_if_empty(&self, session: &Session) -> Result<(), CliError> {
        let project = session.project();
        let file = project.root.join(UNFINISHED_FILE);
        let states = project.state_files()?.into_iter();
        let mut makers = states.filter_map(|(_, state)| Maker::of(&state.read().ok()?));
        if !self.is_running && makers.all(|maker| maker.file.as_ref() != Some(&file)) {
            remove_if_exists(&file)?;
        }
        Ok(())
    }
}
