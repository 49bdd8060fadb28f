//! Writes the shell commands that deploy the user's own project as an experiment has deployed its copy.

use banquet_sdk::releases::is_change_of_files;
use shell_words::quote;

use crate::explore::model::{ComposeCall, Order, Upgrade};

impl ComposeCall {
    fn has_service(&self, name: &String) -> bool {
        self.services.values().any(|service| service == name)
    }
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
pub(crate) struct Deployment<'a> {
    upgrade: &'a Upgrade,
    from: &'a ComposeCall,
    to: &'a ComposeCall,
    overlooked: Vec<String>,
}

impl<'a> Deployment<'a> {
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
        let is_forced = services.iter().any(|name| self.is_overlooked(name));
        let force = if is_forced { " --force-recreate" } else { "" };
        let names = shell_words::join(services);
        let build = self.write_build_option(services);
        format!("{} {verb}{force} --no-deps {names}{build}", self.to.program)
    }

    fn write_build_option(&self, services: &[&str]) -> &'static str {
        let mut changed = self.to.services.iter().filter(|(member, service)| {
            let changes = self.upgrade.changes.get(*member);
            let has_image = changes.map(|changes| changes.iter().any(|own| own == "image"));
            has_image.is_some_and(|has_image| has_image || !self.from.has_service(service))
        });
        let builds = self.to.may_build && changed.any(|(_, own)| services.contains(&own.as_str()));
        if builds { " --build" } else { "" }
    }

    fn write_orphans_option(&self) -> &'static str {
        let mut earlier = self.from.services.values();
        let has_orphans = earlier.any(|service| !self.to.has_service(service));
        if has_orphans { " --remove-orphans" } else { "" }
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
