//! Lets `list`, `destroy` and `gc` see the machines of an exploration. Those belong to a generated kitchen
//! file, and the project may have no other.

use banquet_core::Environment;
use banquet_core::config::LoadOptions;
use banquet_core::explore::{self, PROJECT_FILE, UNFINISHED_FILE};
use banquet_core::matrix::Selection;
use banquet_core::plan::Command;
use banquet_core::state::{Maker, Project};

use super::args::{Act, Common};
use super::checkouts;
use super::error::CliError;
use super::exit::Exit;
use super::loaded::{self, Loaded};
use super::run;

/// The last exploration of a project, if a command must look at it.
pub struct Exploration {
    /// The options that select its file.
    pub common: Common,
    /// Whether it runs, or has left machines.
    pub is_unfinished: bool,
    pub is_running: bool,
    /// Whether the project has instances of its own, or a file with errors that the command must report.
    pub has_own_file: bool,
    project: Project,
}

impl Exploration {
    /// Returns `None` if `KITCHEN_YAML` names a file.
    pub fn find(common: &Common) -> Result<Option<Self>, CliError> {
        let files = LoadOptions::new(loaded::working_directory()?, Environment::current());
        let exists = |file: &&str| files.root.join(file).exists();
        let file = [UNFINISHED_FILE, PROJECT_FILE].into_iter().find(exists);
        let Some(file) = file.filter(|_| files.project.is_none()) else {
            return Ok(None);
        };
        let project = Project::new(&files.root, None, &files.environment);
        let is_running = explore::is_running(&project);
        let is_unfinished = is_running || has_machines(&project);
        let has_instances = |own: Loaded| !own.session.matrix().instances.is_empty();
        let has_own_file = loaded::has_usual_file(&files.root)
            && Loaded::quietly_for_removal(common).map_or(true, has_instances);
        if has_own_file && !is_unfinished {
            return Ok(None);
        }
        Ok(Some(Self {
            common: Common {
                file: Some(file.into()),
                ..common.clone()
            },
            is_unfinished,
            is_running,
            has_own_file,
            project,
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
        checkouts::remove_unused(&self.project, &[]);
        Ok(exit)
    }
}

fn has_machines(project: &Project) -> bool {
    let file = project.root.join(UNFINISHED_FILE);
    let states = project.state_files().unwrap_or_default().into_iter();
    let mut makers = states.filter_map(|(_, state)| Maker::of(&state.read().ok()?));
    makers.any(|maker| maker.file.as_ref() == Some(&file))
}
