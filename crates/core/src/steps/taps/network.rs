//! The taps of a step, and the members behind the addresses that they report.

use std::collections::{BTreeSet, HashMap};
use std::net::IpAddr;

use banquet_network::links::tap::{Decision, Message, Mode, Report, Taps};
use banquet_sdk::Feature;
use banquet_system::tasks::join_all;

use crate::matrix::steps::names::meant;
use crate::matrix::{Cluster, Replicas};
use crate::step::*;
use crate::timeline::work::{MessageFault, WRITER};

/// Its sides are services.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Link {
    pub client: String,
    pub server: String,
}

/// A message with the suites of its sides.
pub(crate) struct Sighting {
    pub link: Link,
    pub client: String,
    pub server: String,
    pub message: Message,
}

/// Besides suites, patterns and roles, it takes the name that a diagram gives to replicas.
pub(crate) fn find_suites(name: &str, members: &[&Instance], replicas: &Replicas) -> Vec<String> {
    let suites = meant(name, members);
    if suites.is_empty() {
        return replicas.0.get(name).cloned().unwrap_or_default();
    }
    suites.into_iter().map(String::from).collect()
}

fn list_members(cluster: Option<&Cluster>) -> Vec<&Instance> {
    let members = cluster.into_iter().flat_map(|cluster| &cluster.members);
    members.map(AsRef::as_ref).collect()
}

/// Refuses the step `word` unless each of `names` stands for a member. Returns whether they do.
pub(crate) fn require_members(
    requirements: &mut Requirements<'_>,
    word: &str,
    names: &[String],
    replicas: &Replicas,
) -> bool {
    let members = list_members(requirements.cluster());
    let is_unknown =
        |name: &&String| !members.is_empty() && find_suites(name, &members, replicas).is_empty();
    let Some(name) = names.iter().find(is_unknown) else {
        return true;
    };
    let suites: Vec<&str> = members.iter().map(|member| member.suite.as_str()).collect();
    requirements.refuse_file(
        format!("`{word}`: `{name}` is neither a member nor a role"),
        &format!("The members are: {}.", suites.join(", ")),
    );
    false
}

/// Refuses the step `word` unless the drivers of its `servers` have taps.
pub(crate) fn require_taps(
    requirements: &mut Requirements<'_>,
    word: &str,
    servers: &[String],
    replicas: &Replicas,
) {
    let mut members = list_members(requirements.cluster());
    let selection = Selection::new(&[], servers, &members, replicas);
    members.retain(|member| selection.has_server(&member.suite));
    for member in members {
        let name = &member.driver.name;
        let Ok(driver) = requirements.registry().driver(name) else {
            continue;
        };
        let error = if driver.network().has_taps() {
            driver.lacks(
                &requirements.context(member, Kind::Driver),
                Feature::PeerRules,
            )
        } else {
            let error = Error::unsupported(format!(
                "`{word}`: driver {name} cannot see single messages"
            ));
            Some(error.hint("Use the driver sandbox, docker or compose, or name only such members in `servers`."))
        };
        if let Some(error) = error {
            requirements.refuse(error);
        }
    }
}

/// The suites whose connections get faults. `None` stands for all.
#[derive(Default)]
struct Selection {
    clients: Option<BTreeSet<String>>,
    servers: Option<BTreeSet<String>>,
}

impl Selection {
    fn new(
        clients: &[String],
        servers: &[String],
        members: &[&Instance],
        replicas: &Replicas,
    ) -> Self {
        let resolve = |names: &[String]| {
            let suites = names
                .iter()
                .flat_map(|name| find_suites(name, members, replicas));
            (!names.is_empty()).then(|| suites.collect())
        };
        Self {
            clients: resolve(clients),
            servers: resolve(servers),
        }
    }

    fn has_server(&self, suite: &str) -> bool {
        self.servers
            .as_ref()
            .is_none_or(|servers| servers.contains(suite))
    }

    fn has_client(&self, suite: &str) -> bool {
        self.clients
            .as_ref()
            .is_none_or(|clients| clients.contains(suite))
    }
}

pub(crate) struct Network<'a> {
    pub taps: Taps,
    machines: Vec<Machine<'a>>,
    selection: Selection,
    replicas: Replicas,
    /// The containers and sandboxes, without the one that runs the commands.
    killable: BTreeSet<String>,
    /// The suites that should have a tap.
    tapped: BTreeSet<String>,
    owners: HashMap<IpAddr, String>,
    /// The id of a piece of work whose messages all taps report, also after its fault.
    followed: Option<String>,
}

impl<'a> Network<'a> {
    pub fn new(
        cx: StepContext<'a>,
        clients: &[String],
        servers: &[String],
        replicas: Replicas,
    ) -> Self {
        let members = list_members(cx.planned_cluster());
        let machines = members
            .iter()
            .filter_map(|member| cx.cluster().machine_named(&member.name));
        Self {
            taps: Taps::default(),
            machines: machines.filter(|machine| machine.member.lives()).collect(),
            selection: Selection::new(clients, servers, &members, &replicas),
            replicas,
            killable: members
                .iter()
                .map(|member| member.suite.clone())
                .filter(|suite| cx.step.suite.as_ref() != Some(suite))
                .collect(),
            tapped: members.iter().map(|member| member.suite.clone()).collect(),
            owners: HashMap::new(),
            followed: None,
        }
    }

    pub fn member(&self, suite: &str) -> Option<&'a Member> {
        let mut members = self.machines.iter().map(|machine| machine.member);
        members.find(|member| member.instance.suite == suite)
    }

    /// From now on, all connections get faults.
    pub fn select_all(&mut self) {
        self.selection = Selection::default();
    }

    /// The chosen suites that can be the client of `link`.
    fn list_clients<'s>(&'s self, link: &'s Link) -> impl Iterator<Item = &'s str> {
        let suites = self.list_replicas(&link.client);
        suites.filter(|suite| self.selection.has_client(suite))
    }

    fn list_servers<'s>(&'s self, link: &'s Link) -> impl Iterator<Item = &'s str> {
        let suites = self.list_replicas(&link.server);
        suites.filter(|suite| self.selection.has_server(suite))
    }

    fn list_replicas<'s>(&'s self, service: &'s str) -> impl Iterator<Item = &'s str> {
        let members = self.machines.iter().map(Machine::instance);
        let suites = members.map(|member| member.suite.as_str());
        suites
            .chain([WRITER])
            .filter(move |suite| self.name_service(suite) == service)
    }

    pub(crate) fn is_selected(&self, link: &Link) -> bool {
        self.list_clients(link).next().is_some() && self.list_servers(link).next().is_some()
    }

    /// The chosen members that can be a side of `link`.
    pub(crate) fn list_suites(&self, link: &Link) -> BTreeSet<String> {
        let suites = self.list_clients(link).chain(self.list_servers(link));
        let members = suites.filter(|suite| *suite != WRITER);
        members.map(String::from).collect()
    }

    /// Whether `fault` may hit some connection of `link`.
    pub(crate) fn allows_link(&self, fault: MessageFault, link: &Link) -> bool {
        self.list_clients(link).any(|client| {
            let mut servers = self.list_servers(link);
            servers.any(|server| self.allows(fault, client, server))
        })
    }

    /// Whether `fault` may hit a connection between these suites.
    pub(crate) fn allows(&self, fault: MessageFault, client: &str, server: &str) -> bool {
        let is_possible = match fault {
            MessageFault::KillClient => self.killable.contains(client),
            MessageFault::KillServer => self.killable.contains(server),
            _ => true,
        };
        is_possible && self.selection.has_client(client) && self.selection.has_server(server)
    }

    /// Taps all members that [`Self::keep_taps_of`] has not left out. The diagram needs them all.
    pub async fn open(&mut self) -> Result<(), Failure> {
        self.start_missing_taps().await?;
        self.tapped.retain(|suite| self.taps.contains(suite));
        self.killable.retain(|suite| self.taps.contains(suite));
        self.refresh_addresses().await;
        Ok(())
    }

    /// Ends the taps of all members but those of these services.
    pub(crate) fn keep_taps_of(&mut self, services: &BTreeSet<&str>) {
        for suite in self.tapped.clone() {
            if !services.contains(self.name_service(&suite)) {
                self.tapped.remove(&suite);
                self.taps.remove(&suite);
            }
        }
    }

    /// Taps only the chosen servers, and lets each of their messages wait for a decision. Call it again for those that
    /// have restarted.
    pub async fn ask_servers(&mut self) -> Result<(), Failure> {
        self.tapped.retain(|suite| self.selection.has_server(suite));
        let result = self.start_missing_taps().await;
        self.refresh_addresses().await;
        self.taps.begin("", |_| Mode::Ask).await;
        result
    }

    pub fn has_all_taps(&self) -> bool {
        self.tapped.iter().all(|suite| self.taps.contains(suite))
    }

    /// Returns false if the tap has ended.
    pub async fn decide(&mut self, sighting: &Sighting, decision: Decision) -> bool {
        let Sighting {
            server, message, ..
        } = sighting;
        self.taps.decide(server, message, decision).await
    }

    async fn start_missing_taps(&mut self) -> Result<(), Failure> {
        let mut suites = Vec::new();
        let mut openings = Vec::new();
        for machine in &self.machines {
            let suite = &machine.instance().suite;
            if self.tapped.contains(suite) && !self.taps.contains(suite) {
                suites.push(suite);
                openings.push(machine.open_tap());
            }
        }
        let mut result = Ok(());
        for (suite, opened) in suites.into_iter().zip(join_all(openings).await) {
            match opened {
                Ok(Some(tap)) => self.taps.insert(suite.clone(), tap),
                Err(failure)
                    if self.selection.has_server(suite) || self.selection.has_client(suite) =>
                {
                    result = Err(failure.prefixed(format!("watch the messages of {suite}")));
                }
                _ => {}
            }
        }
        result
    }

    pub(crate) async fn refresh_addresses(&mut self) {
        let listings: Vec<_> = self.machines.iter().map(Machine::list_addresses).collect();
        for (machine, addresses) in self.machines.iter().zip(join_all(listings).await) {
            for address in addresses {
                self.owners
                    .insert(address, machine.instance().suite.clone());
            }
        }
    }

    /// Lets the members of `service` ask about each message. Those that have restarted get a new tap.
    pub(crate) async fn begin_asking(&mut self, id: &str, service: &str) {
        let mut asked = self.tapped.clone();
        asked.retain(|suite| self.name_service(suite) == service);
        let usual = self.choose_quiet_mode();
        let mode_of = |suite: &str| {
            if asked.contains(suite) {
                Mode::Ask
            } else {
                usual
            }
        };
        // The messages of a member that cannot be tapped now are not reached, and the sweep says that.
        let _ = self.start_missing_taps().await;
        self.taps.begin(id, mode_of).await;
    }

    /// From now on, no message waits.
    pub async fn rest(&mut self) {
        let mode = self.choose_quiet_mode();
        let id = self.followed.as_deref().unwrap_or_default();
        self.taps.begin(id, |_| mode).await;
    }

    fn choose_quiet_mode(&self) -> Mode {
        match self.followed {
            Some(_) => Mode::Watch,
            None => Mode::Rest,
        }
    }

    /// Taps all members again, and keeps their messages until [`Self::end_following`].
    pub fn follow(&mut self, id: String) {
        let members = self.machines.iter().map(Machine::instance);
        self.tapped = members.map(|member| member.suite.clone()).collect();
        self.followed = Some(id);
        self.taps.journal = Some(Vec::new());
    }

    /// Returns the messages in their order.
    pub async fn end_following(&mut self) -> Vec<Sighting> {
        self.followed = None;
        self.rest().await;
        let mut journal = self.taps.journal.take().unwrap_or_default();
        journal.sort_by_key(|(_, message)| message.at);
        let identify = |(server, message)| self.identify(server, message);
        journal.into_iter().map(identify).collect()
    }

    /// It is safe to cancel, and the caller sets the deadline.
    pub(crate) async fn next_message(&mut self) -> Sighting {
        loop {
            if let (server, Report::Message(message)) = self.taps.next_report().await {
                return self.identify(server, message);
            }
        }
    }

    pub(crate) fn identify(&self, server: String, message: Message) -> Sighting {
        let client = self
            .owners
            .get(&message.client)
            .map_or(WRITER, String::as_str);

        let link = Link {
            client: self.name_service(client).into(),
            server: self.name_service(&server).into(),
        };
        Sighting {
            link,
            client: client.into(),
            server,
            message,
        }
    }

    /// Any replica can get the next request, so `web1` and `web2` count as `web`.
    fn name_service<'s>(&'s self, suite: &'s str) -> &'s str {
        self.replicas.name_service(suite)
    }
}
