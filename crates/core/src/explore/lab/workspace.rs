//! Opens the project that is explored, at each of its releases.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use banquet_sdk::releases::{Release, WORKING_TREE};
use banquet_stack::compose::{Outline, Project, ProjectRelease, read_outline};
use banquet_system::{Gather, Secrets};
use serde::Deserialize;
use serde_json::json;

use super::accepted::{Accepted, list_accepted};
use super::changes::find_changes;
use super::old_release::OldRelease;
use super::template::{Template, UNFINISHED_FILE};
use crate::config::{self, Problem, Report};
use crate::explore::model::{Settings, Stack};
use crate::matrix::{Cluster, Instance, Kind};
use crate::plan::{self, Command, Plan, plugin_context};
use crate::{Session, SessionOptions};

/// The generated kitchen file of one release.
pub(crate) struct Site {
    pub session: Session,
    pub template: Template,
}

pub struct Workspace {
    pub(crate) stack: Stack,
    pub(crate) site: Site,
    /// For an upgrade.
    old: Option<(Site, OldRelease)>,
    /// The files of `kitchen accept`.
    pub(crate) accepted: Vec<Accepted>,
    pub report: Report,
    /// The kitchen files and reports. A change of these is no change of the code for `--resume`.
    pub own_files: Vec<PathBuf>,
}

impl Workspace {
    /// `project` is the user's kitchen file, if there is one. Without a cluster in that, the Compose files
    /// of the directory are explored. Only one `Workspace` can be open for a project at a time.
    ///
    /// # Errors
    /// There is nothing to explore, or the settings do not fit.
    pub fn open(
        options: SessionOptions,
        project: Option<&Session>,
        chosen: Option<&Cluster>,
        settings: Settings,
    ) -> Result<Self, config::Error> {
        if settings.write.is_some() == settings.read.is_empty() {
            let help = "Give both, as in `--write ./order --read ./list-orders`.";
            let problem = Problem::error("`write` and `read` need each other");
            return Err(problem.help(help).into());
        }
        if settings.idempotent && settings.write.is_none() {
            let problem = Problem::error("`idempotent` is about `write`, which is missing");
            return Err(problem.help("Add `--write` and `--read`.").into());
        }
        let names = &settings.read_names;
        if let Some(name) = names
            .iter()
            .find(|name| names.iter().filter(|own| own == name).count() > 1)
        {
            return Err(Problem::error(format!("two reads have the name `{name}`")).into());
        }
        if settings.since.is_some() && !settings.upgrade_from.is_empty() {
            let problem =
                Problem::error("`--since` chooses among the faults, and an upgrade has none");
            return Err(problem
                .help("Leave out `--since` or `upgrade_from`.")
                .into());
        }
        let root = options.configuration.root.clone();
        let declared = project.map(|session| session.configuration().declared.clone());
        let mut found = Gather::declaring(declared.unwrap_or_default());
        found.tree(&json!({"release": settings.upgrade_from}));
        options.secrets.learn(found);
        let mut template = match project.zip(chosen) {
            Some((project, cluster)) => Template::based_on(options, project, cluster),
            None => Template::of_compose(options, project)?,
        };
        let (mut old, mut old_stack) = (None, None);
        if !settings.upgrade_from.is_empty() {
            let guard = OldRelease::find(&settings.upgrade_from, &root)?;
            template.release.clone_from(&settings.upgrade_from);
            let opened = Site::open(&template, Some(&guard.release), chosen, settings.clone());
            // Its file would make later commands fail too.
            let (site, stack) = opened.inspect_err(|_| template.finish())?;
            old = Some((site, guard));
            old_stack = Some(stack.into());
            // The user's cluster may name another release itself.
            template.release = vec![WORKING_TREE.into()];
        }
        let (site, mut stack) = Site::open(&template, None, chosen, settings)?;
        stack.old = old_stack;
        stack.old().check_names()?;
        let configuration = project.unwrap_or(&site.session).configuration();
        let sources = project.iter().flat_map(|own| &own.configuration().raw);
        let own_files: Vec<PathBuf> = sources.map(|(own, _)| own.path.to_path_buf()).collect();
        if let Some(word) = &stack.settings.since {
            let compose = find_compose_project(&stack.cluster).map(|(_, project)| project);
            stack.since = Some(find_changes(word, &stack, compose, &own_files)?);
        }
        // These can name members that are gone, so they follow the check of the names.
        let stored = list_accepted(&root)
            .map_err(|failure| Problem::error(failure.message).help(failure.hints.join("\n")))?;
        let entries = stored.iter().flat_map(Accepted::list_entries);
        stack.settings.accept.extend(entries);
        Ok(Self {
            report: configuration.report.clone(),
            accepted: stored,
            own_files,
            stack,
            site,
            old,
        })
    }

    /// The site from which the machines of `stack` start.
    pub(crate) fn find_site(&self, stack: &Stack) -> &Site {
        let old = self.old.as_ref().filter(|_| stack.release.is_some());
        old.map_or(&self.site, |(site, _)| site)
    }

    pub(crate) fn secrets(&self) -> &Secrets {
        self.site.session.secrets()
    }

    /// The old release, as messages and results name it.
    pub(crate) fn name_old_release(&self) -> String {
        let words = self.stack.settings.upgrade_from.join(" ");
        self.secrets().mask(&words).into_owned()
    }

    /// The members that exist without the kitchen, so that faults can harm more than a test.
    pub fn foreign_members(&self) -> &[String] {
        &self.stack.foreign_members
    }

    /// Whether all machines are containers or sandboxes on this workstation.
    pub(crate) fn is_local(&self) -> bool {
        let session = &self.site.session;
        self.stack.cluster.members.iter().all(|member| {
            let context = plugin_context(session.project(), member, Kind::Driver, "");
            let driver = session.registry().driver(&member.driver.name);
            driver.is_ok_and(|driver| driver.network().is_local(&context))
        })
    }

    /// The plan of `command` for the user's own steps.
    ///
    /// # Errors
    /// The command cannot be planned for this cluster.
    pub fn plan(&self, command: Command) -> Result<Plan, plan::Error> {
        plan_only_cluster(&self.site.session, command, true)
    }

    pub fn root(&self) -> &Path {
        &self.stack.root
    }
}

impl Site {
    fn open(
        template: &Template,
        release: Option<&Release>,
        chosen: Option<&Cluster>,
        settings: Settings,
    ) -> Result<(Self, Stack), config::Error> {
        let session = template.open(&[], false).map_err(without_own_places)?;
        let cluster = session.matrix().clusters.first().cloned();
        let cluster = cluster.ok_or_else(|| {
            Problem::error("the Compose files have no active service")
                .help("If the services have profiles, set COMPOSE_PROFILES.")
        })?;
        let root = &session.project().root;
        let outline = outline_of(&cluster, root).unwrap_or_default();
        let release = release.cloned();
        let mut stack = Stack::new(settings, (cluster, chosen), (root, release), outline)?;
        let is_foreign = |member: &&Arc<Instance>| {
            let driver = session.registry().driver(&member.driver.name);
            driver.is_ok_and(|driver| {
                driver.capabilities().borrows_machines
                    || driver.installer().is_some()
                    || member.is_workstation(&*driver)
            })
        };
        let foreign = stack.cluster.members.iter().filter(is_foreign);
        stack.foreign_members = foreign.map(|member| member.name.clone()).collect();
        let template = template.clone();
        Ok((Self { session, template }, stack))
    }
}

/// With `only_warns`, a weak pass or a member that goes down does not fail the run.
pub(crate) fn plan_only_cluster(
    session: &Session,
    command: Command,
    only_warns: bool,
) -> Result<Plan, plan::Error> {
    let selection = crate::matrix::Selection {
        clusters: session.matrix().clusters.clone(),
        ..Default::default()
    };
    let options = plan::Options {
        destroy: plan::DestroyPolicy::Never,
        reuse: Some(false),
        no_gate: true,
        only_warns,
        ..plan::Options::default()
    };
    session.plan(&selection, command, &options)
}

/// The user has not written the generated file.
fn without_own_places(mut error: config::Error) -> config::Error {
    for problem in &mut error.problems {
        let places = &mut problem.places;
        places.retain(|(place, _)| !place.source.path.ends_with(UNFINISHED_FILE));
    }
    error
}

/// Also returns one of its services.
pub(crate) fn find_compose_project(cluster: &Cluster) -> Option<(&Instance, Project)> {
    let service = cluster.members.iter().find(|it| it.is_compose_service())?;
    let project =
        Project::deserialize(&service.driver.section.values["projects"][&cluster.platform]).ok()?;
    Some((service, project))
}

fn outline_of(cluster: &Cluster, root: &Path) -> Option<Outline> {
    let (service, project) = find_compose_project(cluster)?;
    let words = cluster.first_release();
    let releases = service.list_releases().iter();
    let mut releases = releases.filter_map(|entry| ProjectRelease::deserialize(entry).ok());
    match releases.find(|named| named.release.words == words) {
        Some(first) => first.read_outline(&project, root).ok(),
        None => read_outline(&project, root).ok(),
    }
}
