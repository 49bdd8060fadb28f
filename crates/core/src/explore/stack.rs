//! The cluster that is explored, and its check.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use banquet_sdk::releases::WORKING_TREE;
use banquet_stack::compose::{Outline, Project, ProjectRelease, hash_known_inputs, read_outline};
use banquet_system::os::ports::is_privileged;
use banquet_system::{Gather, os};
use serde::Deserialize;
use serde_json::{Value, json};

use super::experiments::step::write_one_or_list;
use super::lab::template::{Layout, Template, UNFINISHED_FILE};
use super::results::Finding;
use super::settings::{Concurrency, Settings};
use super::upgrade::old_release::OldRelease;
use crate::config::{self, Problem, Problems, Report};
use crate::matrix::steps::names::stem;
use crate::matrix::{Cluster, Instance, Step};
use crate::plan::{self, Command, Plan};
use crate::{Session, SessionOptions};

pub struct Stack {
    pub(super) settings: Settings,
    pub(super) session: Session,
    pub(super) cluster: Arc<Cluster>,
    pub(super) outline: Outline,
    pub(super) template: Template,
    /// The keys of `probe` that name the check.
    pub(super) check: Option<Value>,
    /// For a URL: the same check, which a redirect fails.
    pub(super) strict_check: Option<Value>,
    /// The keys that name the commands `write` and `read`.
    pub(super) work: Option<Value>,
    /// The members whose verifier is the check, although the setup does not run it.
    pub(super) added_verifies: Vec<String>,
    /// Set if it starts at an old release.
    pub(super) release: Option<OldRelease>,
    /// For an upgrade: the same cluster at that release.
    old: Option<Box<Self>>,
    pub report: Report,
    /// The kitchen files and reports. A change of these is no change of the code for `--resume`.
    pub own_files: Vec<PathBuf>,
}

impl Stack {
    /// `project` is the user's kitchen file, if there is one. Without a cluster in that, the Compose files
    /// of the directory are explored. Only one `Stack` can be open for a project at a time.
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
            return Err(Problem::error("`write` and `read` need each other")
                .help(help)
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
        let mut old = None;
        if !settings.upgrade_from.is_empty() {
            let release = OldRelease::find(&settings.upgrade_from, &root)?;
            template.release.clone_from(&settings.upgrade_from);
            let stack = Self::from_template(&template, Some(release), chosen, settings.clone())?;
            old = Some(stack.into());
            // The user's cluster may name another release itself.
            template.release = vec![WORKING_TREE.into()];
        }
        let mut stack = Self::from_template(&template, None, chosen, settings)?;
        stack.old = old;
        if let Some(project) = project {
            let configuration = project.configuration();
            stack.report = configuration.report.clone();
            let sources = configuration.raw.iter();
            stack.own_files = sources
                .map(|(source, _)| source.path.to_path_buf())
                .collect();
        }
        stack.old().check_names()?;
        Ok(stack)
    }

    fn from_template(
        template: &Template,
        release: Option<OldRelease>,
        chosen: Option<&Cluster>,
        settings: Settings,
    ) -> Result<Self, config::Error> {
        let session = template.open(&[], Layout::default()).map_err(|error| {
            // It would make later commands fail too.
            if release.is_some() {
                template.finish();
            }
            without_generated_places(error)
        })?;
        let cluster = session.matrix().clusters.first().cloned();
        let cluster = cluster.ok_or_else(|| {
            Problem::error("the Compose files have no active service")
                .help("If the services have profiles, set COMPOSE_PROFILES.")
        })?;
        let mut stack = Self {
            outline: outline_of(&cluster, &session.project().root).unwrap_or_default(),
            report: session.configuration().report.clone(),
            own_files: Vec::new(),
            check: None,
            strict_check: None,
            work: None,
            added_verifies: Vec::new(),
            settings,
            template: template.clone(),
            old: None,
            release,
            session,
            cluster,
        };
        // A file without steps has one that does nothing.
        stack.template.inherited = stack.cluster.steps.len() - 1;
        stack.work = stack.describe_work();
        stack.choose_check(chosen)?;
        Ok(stack)
    }

    pub(super) fn is_upgrade(&self) -> bool {
        self.old.is_some()
    }

    /// The cluster at the old release of an upgrade, or else itself.
    pub(super) fn old(&self) -> &Self {
        self.old.as_deref().unwrap_or(self)
    }

    /// The old release, as messages and results name it.
    pub(super) fn name_old_release(&self) -> String {
        let words = self.settings.upgrade_from.join(" ");
        self.session.secrets().mask(&words).into_owned()
    }

    /// The value of `release` for a command of the user. An absolute path means the same file in all releases.
    pub(super) fn release_of(&self, command: &str) -> Option<Value> {
        let is_own = self.settings.from.is_none() && self.portable(command) == command;
        (self.release.is_some() && is_own).then(|| write_one_or_list(&self.template.release))
    }

    /// One writer spans an upgrade, so the commands are always those of the working tree.
    fn describe_work(&self) -> Option<Value> {
        let write = self.portable(self.settings.write.as_ref()?);
        let reads: Vec<String> = self
            .settings
            .read
            .iter()
            .map(|command| self.portable(command))
            .collect();
        Some(json!({"write": write, "read": write_one_or_list(&reads), "from": self.settings.from}))
    }

    pub(super) fn is_checked_by_work(&self) -> bool {
        self.work.is_some() && self.check == self.work
    }

    /// `whole` is the cluster with all of its own steps.
    fn choose_check(&mut self, whole: Option<&Cluster>) -> Result<(), Problem> {
        let Settings {
            check, url, from, ..
        } = &self.settings;
        let request = url
            .as_deref()
            .map(|it| request_command(it, from.is_none()))
            .transpose()?;
        if let Some(request) = request.as_ref().filter(|_| check.is_none()) {
            let command = format!("{request} --location --max-redirs 0");
            self.strict_check = Some(json!({"command": command, "from": from}));
        }
        if let Some(command) = check.clone().or(request) {
            let mut keys = json!({"command": self.portable(&command), "from": from});
            if let Some(release) = self.release_of(&command).filter(|_| check.is_some()) {
                keys["release"] = release;
            }
            self.check = Some(keys);
            return Ok(());
        }
        if self.work.is_some() {
            self.check.clone_from(&self.work);
            return Ok(());
        }
        let has_verifies = !self
            .cluster
            .lasting_verifies(self.template.inherited)
            .is_empty();
        let is_verified = |it: &&Instance| {
            it.verifier.named
                && !has_verifies
                && whole.is_some_and(|whole| !whole.verifies(&it.suite).is_empty())
        };
        self.added_verifies = self
            .members()
            .filter(is_verified)
            .map(|it| it.suite.clone())
            .collect();
        self.check =
            (has_verifies || !self.added_verifies.is_empty()).then(|| json!({"verify": true}));
        Ok(())
    }

    fn check_names(&self) -> Result<(), config::Error> {
        let Settings {
            only,
            entrance,
            from,
            replicas,
            ..
        } = &self.settings;
        let members = self
            .cluster
            .members
            .iter()
            .filter(|member| self.takes_part(member));
        let suites: Vec<&str> = members.map(|member| member.suite.as_str()).collect();
        let groups = only
            .iter()
            .chain(entrance)
            .chain(self.settings.accept.iter().map(|it| &it.member))
            .filter(|name| !suites.iter().any(|it| self.is_named(it, name)));
        let single = replicas
            .iter()
            .flat_map(|it| it.values().flatten())
            .chain(from)
            .filter(|it| !suites.contains(&it.as_str()));
        let list = groups.chain(single).map(|name| {
            let place = self.settings.places.get(name).cloned();
            Problem {
                places: Vec::from_iter(place.map(|it| (it, "not a member".into()))),
                ..Problem::error(format!("the cluster has no member `{name}`"))
                    .help(format!("Its members are: {}.", suites.join(", ")))
            }
        });
        Problems {
            list: list.collect(),
        }
        .finish(false)
        .map(drop)
    }

    /// Whether `name` is the member `suite`, or its service, role or group.
    pub(super) fn is_named(&self, suite: &str, name: &String) -> bool {
        let group = self.settings.replicas.as_ref().and_then(|it| it.get(name));
        suite == name
            || (stem(suite) == name && self.cluster.member(name).is_none())
            || group.is_some_and(|it| it.iter().any(|it| it == suite))
            || self
                .cluster
                .member(suite)
                .is_some_and(|it| it.roles.contains(name))
    }

    /// The members of its first release.
    pub(super) fn first_members(&self) -> impl Iterator<Item = &Instance> {
        let release = self.cluster.first_release();
        let members = self.cluster.members.iter().map(AsRef::as_ref);
        members.filter(move |member| member.is_in_release(&release))
    }

    pub(super) fn members(&self) -> impl Iterator<Item = &Instance> {
        self.first_members()
            .filter(|member| self.takes_part(member))
    }

    fn takes_part(&self, member: &Instance) -> bool {
        let setup = &self.cluster.steps[..self.template.inherited];
        let mut nodes = setup.iter();
        member.is_compose_service()
            || setup.is_empty()
            || nodes.any(|node| node.has(&|step| step.is_on(&member.suite)))
    }

    /// The members that exist without the kitchen, so that faults can harm more than a test.
    pub fn foreign_members(&self) -> Vec<&str> {
        let is_foreign = |member: &&Arc<Instance>| {
            self.session
                .registry()
                .driver(&member.driver.name)
                .is_ok_and(|it| {
                    it.capabilities().borrows_machines
                        || it.installer().is_some()
                        || member.is_workstation(&*it)
                })
        };
        self.cluster
            .members
            .iter()
            .filter(is_foreign)
            .map(|it| it.name.as_str())
            .collect()
    }

    /// The first host port of each mapping in the Compose files.
    pub(super) fn host_ports(&self) -> impl Iterator<Item = u16> {
        let ports = self.outline.services.iter().flat_map(|it| &it.ports);
        ports.filter_map(|it| Some(*it.host_ports.as_ref()?.start()))
    }

    /// Whether the engine publishes a host port, because the kitchen cannot forward it.
    pub(super) fn has_engine_ports(&self) -> bool {
        let mut ports = self
            .outline
            .services
            .iter()
            .flat_map(|service| &service.ports);
        ports.any(|port| {
            let range = port.host_ports.as_ref();
            range.is_some_and(|range| {
                port.is_udp || is_privileged(port.host_address, *range.start())
            })
        })
    }

    /// The reason why copies cannot run side by side.
    pub(super) fn obstacle_to_copies(&self, concurrency: Concurrency) -> Option<&'static str> {
        let mut services = self.outline.services.iter();
        let has_host_ports = self.host_ports().next().is_some();
        if !self.foreign_members().is_empty() {
            Some("the kitchen cannot copy these machines")
        } else if services.any(|service| service.network_mode.as_deref() == Some("host")) {
            Some("a service uses the network of its host")
        } else if has_host_ports && !os::IS_LINUX {
            Some("the services have fixed host ports")
        } else if has_host_ports && concurrency != Concurrency::Auto {
            Some(
                "the services have fixed host ports. With `--concurrency=auto`, each copy has them for itself",
            )
        } else {
            None
        }
    }

    /// Whether an entry of `accept` fits `finding`.
    pub(super) fn accepts(&self, finding: &Finding) -> bool {
        self.settings.accept.iter().any(|known| {
            let mut members = finding.members.iter();
            known.rule == finding.rule
                && known.fault.is_none_or(|fault| fault == finding.fault)
                && members.any(|member| self.is_named(member, &known.member))
        })
    }

    /// Whether `new` belongs to the `known` finding. An accepted one must not take another bug.
    pub(super) fn may_merge(&self, known: &Finding, new: &Finding) -> bool {
        known.explains(new) && (!self.accepts(known) || self.accepts(new) || known.covers(new))
    }

    /// Whether the setup has commands that `recreate` does not repeat.
    pub(super) fn has_setup_commands(&self) -> bool {
        let is_command = |step: &Step| matches!(step.form().word, "exec" | "run" | "upgrade");
        let mut setup = self.cluster.steps[..self.template.inherited].iter();
        self.settings.prepare.is_some() || setup.any(|node| node.has(&is_command))
    }

    /// A digest of the files and variables of its Compose project, if it has one.
    pub(super) fn hash_compose_inputs(&self) -> Option<String> {
        let (_, project) = find_compose_project(&self.cluster)?;
        Some(hash_known_inputs(&project, self.root()))
    }

    /// The plan of `command` for the user's own steps.
    ///
    /// # Errors
    /// The command cannot be planned for this cluster.
    pub fn plan(&self, command: Command) -> Result<Plan, plan::Error> {
        plan_only_cluster(&self.session, command)
    }

    pub fn root(&self) -> &Path {
        &self.session.project().root
    }

    /// Makes the path of a local script in the project relative.
    pub(super) fn portable(&self, command: &str) -> String {
        let rest = command.strip_prefix(&format!("{}/", self.root().display()));
        rest.filter(|_| self.settings.from.is_none())
            .map_or(command.into(), |it| format!("./{it}"))
    }
}

pub(super) fn plan_only_cluster(session: &Session, command: Command) -> Result<Plan, plan::Error> {
    let selection = crate::matrix::Selection {
        clusters: session.matrix().clusters.clone(),
        ..Default::default()
    };
    let options = plan::Options {
        destroy: plan::DestroyPolicy::Never,
        reuse: Some(false),
        no_gate: true,
        only_warns: true,
        ..plan::Options::default()
    };
    session.plan(&selection, command, &options)
}

/// The user has not written the generated file.
fn without_generated_places(mut error: config::Error) -> config::Error {
    for problem in &mut error.problems {
        problem
            .places
            .retain(|(place, _)| !place.source.path.ends_with(UNFINISHED_FILE));
    }
    error
}

/// Also returns one of its services.
pub(super) fn find_compose_project(cluster: &Cluster) -> Option<(&Instance, Project)> {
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

fn request_command(url: &str, is_local: bool) -> Result<String, Problem> {
    if !(url.starts_with("http://") || url.starts_with("https://")) || url.contains(['"', '\n']) {
        return Err(Problem::error(format!("`{url}` is not a URL"))
            .help("Write it like http://localhost:8080/orders."));
    }
    if is_local && os::on_path("curl").is_none() {
        return Err(Problem::error("`url` needs curl, which is not installed")
            .help("Install it, or give a command with `--check`."));
    }
    Ok(if cfg!(windows) && is_local {
        format!("curl.exe -fsSg --noproxy \"*\" -o NUL \"{url}\"")
    } else {
        format!(
            "curl -fsSg --noproxy '*' -o /dev/null {}",
            shell_words::quote(url)
        )
    })
}
