//! One project, opened: the front door for programs that use the kitchen as a library.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;

use banquet_system::Secrets;

use crate::config::{self, Config, LoadOptions, Problem, Severity};
use crate::matrix::{Cluster, Instance, Matrix, Selection, load_without_steps, read_single_step};
use crate::plan::{self, Command, Facts, Obstacle, Plan, Planner, Strays, Subject};
use crate::record::Runs;
use crate::registry::Registry;
use crate::reuse::{Files, Marks, Reader};
use crate::run::{self, Kitchen, RunHandle};
use crate::snapshots::Store;
use crate::state::{ClusterRecord, HeldFaults, Project};
use crate::verdict::rules::plan::review_plan;

/// All that a session takes from outside.
#[derive(Clone, Debug, Default)]
pub struct SessionOptions {
    /// The project's directory, its files, and the variables and directories of the workstation.
    /// Processes of tools inherit the variables of this process besides.
    pub configuration: LoadOptions,
    pub registry: Registry,
    /// This program, where it calls [`asker_main`](run::asker_main) first: heartbeats ask by it,
    /// and commands of tests and hooks find it as `kitchen`.
    pub program: Option<PathBuf>,
    /// What must not be shown; the session adds all secrets that it finds.
    pub secrets: Secrets,
}

/// A project: its configuration, what that describes, and the plugins. It holds no lock and no
/// process before something is started.
#[derive(Clone, Debug)]
pub struct Session {
    kitchen: Kitchen,
}

impl Session {
    /// Reads the configuration of a project.
    ///
    /// # Errors
    ///
    /// All mistakes in the configuration that keep it from being used.
    pub fn open(options: SessionOptions) -> Result<Self, config::Error> {
        let configuration = config::load(&options.configuration)?;
        Self::with_configuration(options, configuration, None)
    }

    /// Like [`Session::open`], for commands that only remove machines: if the multisuites have mistakes,
    /// their steps are ignored, and one warning says so.
    ///
    /// # Errors
    ///
    /// Mistakes in other parts of the configuration.
    pub fn open_for_removal(options: SessionOptions) -> Result<Self, config::Error> {
        Self::open(options.clone()).or_else(|error| {
            let Some((configuration, mut matrix)) =
                load_without_steps(&options.configuration, &options.registry)
            else {
                return Err(error);
            };
            let problem = Problem::warning(format!(
                "the steps are ignored because of a mistake: {error}"
            ));
            matrix
                .warnings
                .push(problem.help("`kitchen validate` shows it."));
            Self::with_configuration(options, configuration, Some(matrix))
        })
    }

    fn with_configuration(
        options: SessionOptions,
        configuration: Config,
        matrix: Option<Matrix>,
    ) -> Result<Self, config::Error> {
        let SessionOptions {
            configuration: files,
            registry,
            program,
            secrets,
        } = options;

        secrets.learn(configuration.secrets());
        let tests = Some(configuration.test_base_path.as_path());
        let mut project = Project::new(&files.root, tests, &files.environment);
        project.file = files.project.map(|file| files.root.join(file));
        // The matrix asks plugins, and their answers are kept in `.kitchen`.
        let found_empty = (!project.kitchen().exists()).then(Instant::now);
        let mut matrix = matrix.map_or_else(|| Matrix::build(&configuration, &registry), Ok)?;
        for instance in &matrix.instances {
            secrets.add_public_names(
                [&instance.suite, &instance.platform]
                    .into_iter()
                    .chain(&instance.roles),
            );
        }
        secrets.add_public_names(matrix.clusters.iter().map(|cluster| &cluster.multisuite));
        // Hints have this command, and `test` is a common password of a developer's stack.
        secrets.add_public_names(&["kitchen test".into()]);
        if let Some(original) = project.copied_from() {
            let done = match project.disown() {
                Ok(()) => "they were moved to .kitchen/copied".into(),
                Err(error) => format!("they could not be moved aside: {error}"),
            };
            let message = format!(
                ".kitchen is a copy of that in {}, whose machines stay its own",
                original.display()
            );
            let problem =
                Problem::warning(message).help(format!("The states are no longer used: {done}."));
            matrix.warnings.push(problem);
        }
        let sources = configuration.sources.iter().map(|it| it.path.to_path_buf());
        let reports = [&configuration.report.junit, &configuration.report.html];
        Ok(Self {
            kitchen: Kitchen {
                project,
                registry,
                program,
                environment: files.environment,
                matrix: Arc::new(matrix),
                own_files: sources
                    .chain(reports.into_iter().flatten().cloned())
                    .collect(),
                secrets,
                found_empty,
                config: Arc::new(configuration),
            },
        })
    }

    /// The merged configuration.
    pub fn configuration(&self) -> &Config {
        &self.kitchen.config
    }

    /// The instances and clusters that the configuration describes.
    pub fn matrix(&self) -> &Matrix {
        &self.kitchen.matrix
    }

    pub fn registry(&self) -> &Registry {
        &self.kitchen.registry
    }

    pub(crate) fn secrets(&self) -> &Secrets {
        &self.kitchen.secrets
    }

    /// The project's directory and its state in `.kitchen`.
    pub fn project(&self) -> &Project {
        &self.kitchen.project
    }

    /// What there is a state or a record of and the configuration does not have any more.
    pub fn strays(&self) -> Strays {
        Strays::of(self.project(), &self.kitchen.matrix, self.registry())
    }

    /// What `command` would do to all that is selected, as far as it is by now.
    ///
    /// # Errors
    ///
    /// Steps are asked for that there are not. What keeps a task from running is no error:
    /// [`Task::obstacles`](plan::Task::obstacles) has it.
    pub fn plan(
        &self,
        selection: &Selection,
        command: Command,
        options: &plan::Options,
    ) -> Result<Plan, plan::Error> {
        let clusters = selection.clusters.iter().cloned().map(Subject::Cluster);
        let instances = selection.instances.iter().cloned().map(Subject::Instance);
        let subjects: Vec<Subject> = clusters.chain(instances).collect();
        let mut facts = Facts::read(self.project(), &subjects);
        if matches!(command, Command::Destroy | Command::Test) {
            facts.strays = self.strays();
        }
        let mut plan = self.planner(&facts).plan(&subjects, command, options)?;
        for task in &mut plan.tasks {
            task.weak_passes = review_plan(task, self.matrix(), command);
            task.refuse_weak_passes();
            if task.is_gate {
                let obstacles = self.list_gate_obstacles(task.subject.members());
                task.obstacles.extend(obstacles);
            }
        }
        Ok(plan)
    }

    /// In a gate, the warnings about the files are errors.
    fn list_gate_obstacles(&self, members: &[Arc<Instance>]) -> Vec<Obstacle> {
        let unknown = self.unknown_keys(members);
        let known = self
            .configuration()
            .warnings
            .iter()
            .chain(&self.matrix().warnings);
        let refuse = |warning: &Problem| {
            let message = format!("a gate allows no warning: {}", warning.message);
            Obstacle::new(message, warning.help.iter().cloned().collect())
        };
        let all = known.chain(&unknown);
        all.filter(|problem| problem.severity == Severity::Warning)
            .map(refuse)
            .collect()
    }

    /// The plan for one step on `cluster`. `step` is YAML, as an item of `steps`. If the step passes,
    /// its faults stay in force until they are healed.
    ///
    /// # Errors
    ///
    /// The mistakes in `step`.
    pub fn plan_step(&self, cluster: &Arc<Cluster>, step: &str) -> Result<Plan, config::Error> {
        let (config, secrets) = (self.configuration(), self.secrets());
        let node = read_single_step(step, cluster, config, self.registry(), secrets)?;
        let facts = Facts::read(self.project(), &[Subject::Cluster(cluster.clone())]);
        Ok(self.planner(&facts).plan_single_step(cluster, node))
    }

    /// Whether `cluster` has a fault in force that [`Session::plan_step`] has not left on purpose.
    pub fn has_leftover_faults(&self, cluster: &str) -> bool {
        let kitchen = self.project().kitchen();
        let record = ClusterRecord::read(&kitchen, cluster).unwrap_or_default();
        let held = HeldFaults::read(&kitchen, cluster);
        record.broken.iter().any(|fault| !held.contains(fault))
    }

    /// Like the plan of [`Command::Heal`], but it undoes only leftover faults.
    ///
    /// # Errors
    ///
    /// As [`Session::plan`].
    pub fn plan_healing_leftovers(&self, selection: &Selection) -> Result<Plan, plan::Error> {
        let mut plan = self.plan(selection, Command::Heal, &plan::Options::default())?;
        for task in &mut plan.tasks {
            task.keeps_held_faults = true;
        }
        Ok(plan)
    }

    pub(crate) fn planner<'a>(&'a self, facts: &'a Facts) -> Planner<'a> {
        Planner {
            project: self.project(),
            matrix: &self.kitchen.matrix,
            registry: self.registry(),
            facts,
        }
    }

    /// A run of `plan`, which begins when its future is awaited or spawned.
    pub fn start(&self, plan: Plan, options: run::Options) -> RunHandle {
        self.start_controlled(plan, options, run::Control::default())
    }

    /// Like [`Session::start`], with an id, an approver or a shard from the caller.
    pub fn start_controlled(
        &self,
        plan: Plan,
        mut options: run::Options,
        control: run::Control,
    ) -> RunHandle {
        if plan.tasks.iter().any(|task| task.is_gate) {
            options.gate = true;
            options.require_tests |= matches!(plan.command, Command::Test | Command::Verify);
        }
        run::start(plan, self.kitchen.clone(), options, control)
    }

    /// The saved disks of the project.
    pub fn snapshots(&self) -> Store<'_> {
        self.kitchen.snapshots()
    }

    /// Reads what the steps of `task` depend on, through `files`.
    pub fn inputs<'a>(&'a self, task: &'a plan::Task, files: Files) -> Reader<'a> {
        self.kitchen.inputs(task, &[], files)
    }

    /// What is noted of the living machines of `subject` for `--reuse`.
    pub fn marks(&self, subject: &Subject) -> Marks {
        Marks::of(&self.project().kitchen(), subject.lock())
    }

    /// The records of earlier runs.
    pub fn records(&self) -> Runs {
        Runs::new(&self.project().kitchen())
    }
}
