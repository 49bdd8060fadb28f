//! The cluster that is explored, and its check.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use banquet_sdk::releases::Release;
use banquet_stack::compose::Outline;
use banquet_system::os;
use banquet_system::os::ports::is_privileged;
use serde_json::{Value, json};

use super::results::Since;
use super::script::write_one_or_list;
use super::settings::Settings;
use crate::config::{self, Problem, Problems};
use crate::matrix::{Cluster, Instance, Step, stem};

pub(crate) const EQUAL_HELP: &str =
    "Name the release that is in production, such as the last tag before this commit.";

pub(crate) struct Stack {
    pub settings: Settings,
    pub cluster: Arc<Cluster>,
    pub outline: Outline,
    pub root: PathBuf,
    /// The number of the user's own steps that run first.
    pub inherited: usize,
    /// The keys of `probe` that name the check.
    pub check: Option<Value>,
    /// For a URL: the same check, which a redirect fails.
    pub strict_check: Option<Value>,
    /// The keys that name the commands `write` and `read`.
    pub work: Option<Value>,
    /// The members whose verifier is the check, although the setup does not run it.
    pub added_verifies: Vec<String>,
    /// The members that exist without the kitchen, so that faults can harm more than a test.
    pub foreign_members: Vec<String>,
    /// Set if it starts at an old release.
    pub release: Option<Release>,
    /// For an upgrade: the same cluster at that release.
    pub old: Option<Box<Self>>,
    pub since: Option<Since>,
}

impl Stack {
    /// `whole` is the cluster with all of its own steps.
    pub fn new(
        settings: Settings,
        (cluster, whole): (Arc<Cluster>, Option<&Cluster>),
        (root, release): (&Path, Option<Release>),
        outline: Outline,
    ) -> Result<Self, Problem> {
        let mut stack = Self {
            // A file without steps has one that does nothing.
            inherited: cluster.steps.len() - 1,
            root: root.into(),
            check: None,
            strict_check: None,
            work: None,
            added_verifies: Vec::new(),
            foreign_members: Vec::new(),
            old: None,
            since: None,
            settings,
            cluster,
            outline,
            release,
        };
        stack.work = stack.describe_work();
        stack.choose_check(whole)?;
        Ok(stack)
    }

    pub(crate) fn is_upgrade(&self) -> bool {
        self.old.is_some()
    }

    /// The cluster at the old release of an upgrade, or else itself.
    pub(crate) fn old(&self) -> &Self {
        self.old.as_deref().unwrap_or(self)
    }

    /// The value of `release` for a command of the user. An absolute path means the same file in all releases.
    pub(crate) fn release_of(&self, command: &str) -> Option<Value> {
        let is_own = self.settings.from.is_none() && self.portable(command) == command;
        (self.release.is_some() && is_own).then(|| write_one_or_list(&self.settings.upgrade_from))
    }

    /// One writer spans an upgrade, so the commands are always those of the working tree.
    fn describe_work(&self) -> Option<Value> {
        let write = self.portable(self.settings.write.as_ref()?);
        let (names, commands) = (&self.settings.read_names, self.list_reads());
        let read = if names.is_empty() {
            write_one_or_list(&commands)
        } else {
            names.iter().zip(commands).collect()
        };
        Some(json!({"write": write, "read": read, "from": self.settings.from}))
    }

    pub fn list_reads(&self) -> Vec<String> {
        let reads = self.settings.read.iter();
        reads.map(|command| self.portable(command)).collect()
    }

    pub(crate) fn is_checked_by_work(&self) -> bool {
        self.work.is_some() && self.check == self.work
    }

    fn choose_check(&mut self, whole: Option<&Cluster>) -> Result<(), Problem> {
        let from = &self.settings.from;
        if let Some(command) = &self.settings.check {
            let mut keys = json!({"command": self.portable(command), "from": from});
            if let Some(release) = self.release_of(command) {
                keys["release"] = release;
            }
            self.check = Some(keys);
        } else if let Some(url) = &self.settings.url {
            let request = request_command(url, from.is_none())?;
            let strict = format!("{request} --location --max-redirs 0");
            self.strict_check = Some(json!({"command": strict, "from": from}));
            self.check = Some(json!({"command": request, "from": from}));
        } else if self.work.is_some() {
            self.check.clone_from(&self.work);
        } else {
            let has_verifies = !self.cluster.lasting_verifies(self.inherited).is_empty();
            let verified = self.members().filter(|member| {
                let is_verified = whole.is_some_and(|own| !own.verifies(&member.suite).is_empty());
                member.verifier.named && !has_verifies && is_verified
            });
            self.added_verifies = verified.map(|member| member.suite.clone()).collect();
            let has_check = has_verifies || !self.added_verifies.is_empty();
            self.check = has_check.then(|| json!({"verify": true}));
        }
        Ok(())
    }

    pub fn check_names(&self) -> Result<(), config::Error> {
        let settings = &self.settings;
        let members = self.cluster.members.iter();
        let members = members.filter(|member| self.takes_part(member));
        let suites: Vec<&str> = members.map(|member| member.suite.as_str()).collect();
        let accepted = settings.accept.iter();
        let accepted = accepted.flat_map(|known| [&known.member, &known.suspect, &known.peer]);
        // The map joins the names of replicas that have no common one.
        let accepted = accepted.flatten().filter(|name| !name.contains('+'));
        let groups = settings
            .only
            .iter()
            .chain(&settings.entrance)
            .chain(&settings.outside)
            .chain(&settings.allow_outside)
            .chain(accepted);
        let groups = groups.filter(|name| !suites.iter().any(|suite| self.is_named(suite, name)));
        let replicas = settings.replicas.iter().flat_map(|table| table.0.values());
        let singles = replicas.flatten().chain(&settings.from);
        let singles = singles.filter(|name| !suites.contains(&name.as_str()));
        let mut problems = Problems::default();
        for name in groups.chain(singles) {
            let mut problem = Problem::error(format!("the cluster has no member `{name}`"));
            let place = settings.places.get(name).cloned();
            problem
                .places
                .extend(place.zip(Some("not a member".into())));
            problems
                .list
                .push(problem.help(format!("Its members are: {}.", suites.join(", "))));
        }
        problems.finish(false).map(drop)
    }

    /// Whether `name` is the member `suite`, or its service, role or group.
    pub(crate) fn is_named(&self, suite: &str, name: &String) -> bool {
        let table = self.settings.replicas.as_ref();
        let member = self.cluster.member(suite);
        suite == name
            || (stem(suite) == name && self.cluster.member(name).is_none())
            || table.is_some_and(|table| table.name_service(suite) == name)
            || member.is_some_and(|member| member.roles.contains(name))
    }

    /// The members of its first release.
    pub(crate) fn first_members(&self) -> impl Iterator<Item = &Instance> {
        let release = self.cluster.first_release();
        let members = self.cluster.members.iter().map(AsRef::as_ref);
        members.filter(move |member| member.is_in_release(&release))
    }

    pub(crate) fn members(&self) -> impl Iterator<Item = &Instance> {
        self.first_members().filter(|own| self.takes_part(own))
    }

    pub fn suites(&self) -> impl Iterator<Item = &String> {
        self.members().map(|member| &member.suite)
    }

    fn takes_part(&self, member: &Instance) -> bool {
        let setup = &self.cluster.steps[..self.inherited];
        let mut nodes = setup.iter();
        member.is_compose_service()
            || setup.is_empty()
            || nodes.any(|node| node.has(&|step| step.is_on(&member.suite)))
    }

    /// Whether `--only` allows faults on `member`.
    pub fn is_chosen(&self, member: &str) -> bool {
        let only = &self.settings.only;
        only.is_empty() || only.iter().any(|name| self.is_named(member, name))
    }

    /// Whether `member` stands in for a service of others.
    pub(crate) fn is_outside(&self, member: &str) -> bool {
        let mut names = self.settings.outside.iter();
        names.any(|name| self.is_named(member, name))
    }

    /// The first host port of each mapping in the Compose files.
    pub(crate) fn host_ports(&self) -> impl Iterator<Item = u16> {
        let ports = self.outline.services.iter().flat_map(|it| &it.ports);
        ports.filter_map(|it| Some(*it.host_ports.as_ref()?.start()))
    }

    /// Whether the engine publishes a host port, because the kitchen cannot forward it.
    pub(crate) fn has_engine_ports(&self) -> bool {
        let mut ports = self.outline.services.iter().flat_map(|own| &own.ports);
        ports.any(|port| {
            let first = port.host_ports.as_ref().map(|range| *range.start());
            first.is_some_and(|first| port.is_udp || is_privileged(port.host_address, first))
        })
    }

    /// Whether `--since` has found a change of `member`. Without that option, all count as changed.
    pub(crate) fn has_changed(&self, member: &str) -> bool {
        let name = self.name_service(member);
        let since = self.since.as_ref();
        since.is_none_or(|since| since.changes.contains_key(name))
    }

    /// The Compose service of `member`, or else its own name.
    pub(crate) fn name_service<'a>(&'a self, member: &'a str) -> &'a str {
        let service = self.outline.service_of(member);
        service.map_or(member, |service| &service.name)
    }

    /// Whether the steps of the file have commands that `recreate` does not repeat.
    pub(crate) fn has_setup_commands(&self) -> bool {
        let is_command = |step: &Step| matches!(step.form().word, "exec" | "run" | "upgrade");
        let mut setup = self.cluster.steps[..self.inherited].iter();
        setup.any(|node| node.has(&is_command))
    }

    /// Makes the path of a local script in the project relative.
    pub(crate) fn portable(&self, command: &str) -> String {
        let rest = command.strip_prefix(&format!("{}/", self.root.display()));
        rest.filter(|_| self.settings.from.is_none())
            .map_or(command.into(), |it| format!("./{it}"))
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
