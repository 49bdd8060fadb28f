//! Writes the shell commands that deploy the user's own project as an experiment has deployed its copy.

use std::collections::BTreeSet;

use banquet_sdk::releases::{Release, is_change_of_files};
use banquet_stack::compose::{Project, ProjectRelease};
use banquet_system::files::locate;
use banquet_system::text;
use shell_words::quote;

use crate::explore::deployment::{Target, Tooling};
use crate::explore::results::{Order, Upgrade};
use crate::explore::stack::{Stack, find_compose_project};

const LARGEST_FILE: u64 = 8 << 20;
/// A Compose file without these words builds no image.
const BUILD_WORDS: [&str; 3] = ["build", "extends", "include"];

impl Tooling {
    pub(super) fn read(stack: &Stack, jobs: BTreeSet<String>) -> Self {
        let working_tree = Release::working_tree(stack.root());
        let old = stack.old().release.as_ref();
        let old = old.map_or(&working_tree, |old| &old.release);
        let own_command = stack.settings.upgrade_command.as_ref();
        Self {
            own_command: own_command.map(|command| stack.portable(command)),
            has_old_files: old.root != stack.root(),
            jobs,
            new: Target::read(stack, &working_tree).unwrap_or_default(),
            old: Target::read(stack.old(), old).unwrap_or_default(),
        }
    }
}

impl Target {
    fn read(stack: &Stack, release: &Release) -> Option<Self> {
        let (_, project) = find_compose_project(&stack.cluster)?;
        let own = ProjectRelease::new(release.clone(), &project, stack.root()).ok()?;
        let files = &own.project.files;
        // The user's shell may lack the variable that has named the files here.
        let is_usual = std::env::var_os("COMPOSE_FILE").is_none()
            && (project.files == project.find_files(stack.root())
                || *files == project.find_files(&release.root));
        let mut variables = project.environment.clone();
        variables.extend(release.variables.clone());
        for value in variables.values_mut() {
            // A quoted secret would not be recognised later.
            *value = stack.session.secrets().mask(value).into_owned();
        }
        let may_build = |file: &String| {
            let text = text::read_lossy(&locate(file, &release.root), LARGEST_FILE);
            text.is_ok_and(|text| BUILD_WORDS.iter().any(|word| text.contains(word)))
        };
        let members = stack.outline.members();
        Some(Self {
            program: write_program(&Project {
                files: if is_usual { Vec::new() } else { files.clone() },
                environment: variables,
                ..project
            }),
            may_build: files.iter().any(may_build),
            services: members
                .map(|(service, member)| (member.into(), service.name.clone()))
                .collect(),
        })
    }

    fn has_service(&self, name: &String) -> bool {
        self.services.values().any(|service| service == name)
    }
}

fn write_program(project: &Project) -> String {
    let variables = project.environment.iter();
    let mut words: Vec<String> = variables
        .map(|(name, value)| format!("{name}={}", quote(value)))
        .collect();
    words.push("docker compose".into());
    for (option, values) in [
        ("-f", &project.files),
        ("--env-file", &project.env_file),
        ("--profile", &project.profiles),
    ] {
        for value in values {
            words.push(format!("{option} {}", quote(value)));
        }
    }
    words.join(" ")
}

impl Upgrade {
    /// The services that `docker compose up -d` would leave as they are, although their files change.
    pub fn list_overlooked(&self) -> Vec<String> {
        let mut services = Vec::new();
        for (member, changes) in &self.changes {
            let service = self.tooling.new.services.get(member).unwrap_or(member);
            if changes.iter().all(|change| is_change_of_files(change))
                && !services.contains(service)
            {
                services.push(service.clone());
            }
        }
        services
    }
}

/// The commands for one direction.
pub(super) struct Script<'a> {
    upgrade: &'a Upgrade,
    from: &'a Target,
    to: &'a Target,
    overlooked: Vec<String>,
}

impl<'a> Script<'a> {
    pub fn forward(upgrade: &'a Upgrade) -> Self {
        Self {
            upgrade,
            from: &upgrade.tooling.old,
            to: &upgrade.tooling.new,
            overlooked: upgrade.list_overlooked(),
        }
    }

    pub fn write_way_back(upgrade: &'a Upgrade) -> Vec<String> {
        let tooling = &upgrade.tooling;
        let script = Self {
            from: &tooling.new,
            to: &tooling.old,
            ..Self::forward(upgrade)
        };
        let mut lines = script.write_all_at_once();
        let needs = match (tooling.has_old_files, &tooling.own_command) {
            (true, Some(_)) => "the files and variables",
            (false, Some(_)) => "the variables",
            (true, None) if !lines.is_empty() => "the files",
            _ => return lines,
        };
        lines.insert(0, format!("# with {needs} of {}", upgrade.from));
        lines
    }

    pub fn write_all_at_once(&self) -> Vec<String> {
        if let Some(command) = &self.upgrade.tooling.own_command {
            return vec![command.clone()];
        } else if self.to.program.is_empty() {
            return Vec::new();
        }
        let (overlooked, others): (Vec<&str>, Vec<&str>) = self
            .list_services(self.upgrade.changes.keys())
            .into_iter()
            .partition(|service| self.is_overlooked(service));
        let all = [&overlooked[..], &others].concat();
        let orphans = self.write_orphans_option();
        let mut lines = Vec::new();
        if !overlooked.is_empty() && all.iter().any(|service| self.is_job(service)) {
            // With two commands, an old service would meet the migration, or a job would run twice.
            lines.push(self.write_up(&all) + orphans);
        } else {
            if !others.is_empty() || !orphans.is_empty() {
                let build = self.write_build_option(&others);
                lines.push(format!("{} up -d{build}{orphans}", self.to.program));
            }
            if !overlooked.is_empty() {
                lines.push(self.write_up(&overlooked));
            }
        }
        lines.extend(self.mention_machines(self.upgrade.changes.keys()));
        lines
    }

    pub fn write_in_turn(&self, order: &Order) -> Vec<String> {
        if self.to.program.is_empty() {
            return Vec::new();
        }
        // The last turn also takes what has no turn of its own, such as a service that only loses replicas.
        let in_turns = self.list_services(order.turns.iter().flatten());
        let mut rest = self.list_services(self.upgrade.changes.keys());
        rest.retain(|service| !in_turns.contains(service));
        let mut lines = Vec::new();
        for members in &order.turns {
            lines.extend(self.write_turn(&self.list_services(members)));
            lines.extend(self.mention_machines(members));
        }
        lines.extend(self.write_turn(&rest));
        // The replicas of a service have two turns, but one command.
        lines.dedup();
        let mut commands = lines.iter_mut().filter(|line| !line.starts_with('#'));
        match (commands.next_back(), self.write_orphans_option()) {
            (_, "") => {}
            (Some(last), option) => last.push_str(option),
            (None, option) => lines.push(format!("{} up -d{option}", self.to.program)),
        }
        lines
    }

    /// The services whose replicas `order` has moved in two turns, which no command of Compose does.
    pub fn list_split_services(&self, order: &Order) -> Vec<&str> {
        let mut services = Vec::new();
        for pair in order.turns.windows(2) {
            let mut common = self.list_services(&pair[0]);
            common.retain(|service| self.list_services(&pair[1]).contains(service));
            services.extend(common);
        }
        services
    }

    /// The command ends when the next turn may begin.
    fn write_turn(&self, services: &[&str]) -> Option<String> {
        match services {
            [] => None,
            // `--wait` takes the end of a job for a failure.
            [job] if self.is_job(job) => {
                let command = self.write_call("up", services);
                Some(format!("{command} --exit-code-from {}", quote(job)))
            }
            _ => Some(self.write_up(services) + " --wait"),
        }
    }

    fn write_up(&self, services: &[&str]) -> String {
        self.write_call("up -d", services)
    }

    fn write_call(&self, verb: &str, services: &[&str]) -> String {
        let force = if services.iter().any(|name| self.is_overlooked(name)) {
            " --force-recreate"
        } else {
            ""
        };
        format!(
            "{} {verb}{force} --no-deps {}{}",
            self.to.program,
            shell_words::join(services),
            self.write_build_option(services)
        )
    }

    fn write_build_option(&self, services: &[&str]) -> &'static str {
        let needs_image = self.upgrade.changes.iter().any(|(member, changes)| {
            let service = self.to.services.get(member);
            service.is_some_and(|service| {
                services.contains(&service.as_str())
                    && (changes.iter().any(|change| change == "image")
                        || !self.from.has_service(service))
            })
        });
        if needs_image && self.to.may_build {
            " --build"
        } else {
            ""
        }
    }

    fn write_orphans_option(&self) -> &'static str {
        let mut earlier = self.from.services.values();
        if earlier.all(|service| self.to.has_service(service)) {
            ""
        } else {
            " --remove-orphans"
        }
    }

    /// A comment for the `members` that are not services.
    fn mention_machines<'m>(
        &self,
        members: impl IntoIterator<Item = &'m String>,
    ) -> Option<String> {
        let mut machines: Vec<&str> = members.into_iter().map(String::as_str).collect();
        machines.retain(|name| {
            !self.to.services.contains_key(*name) && !self.from.services.contains_key(*name)
        });
        (!machines.is_empty()).then(|| format!("# provision {}", machines.join(", ")))
    }

    /// The services of `members`, each once, without those that the target lacks.
    fn list_services<'m>(&self, members: impl IntoIterator<Item = &'m String>) -> Vec<&'a str> {
        let mut services = Vec::new();
        for member in members {
            let service = self.to.services.get(member);
            if let Some(service) = service.or(self.from.services.get(member))
                && self.to.has_service(service)
                && !services.contains(&service.as_str())
            {
                services.push(service.as_str());
            }
        }
        services
    }

    fn is_overlooked(&self, service: &str) -> bool {
        self.overlooked.iter().any(|name| name == service)
    }

    fn is_job(&self, service: &str) -> bool {
        let jobs = &self.upgrade.tooling.jobs;
        self.list_services(jobs).contains(&service)
    }
}
