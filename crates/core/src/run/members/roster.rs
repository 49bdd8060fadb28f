//! The members of a job, found by name and suite, and what all of them know of each other.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::{Arc, Mutex};

use banquet_sdk::{Peer, Peers, Target};
use banquet_system::no_proxy;

use super::member::Member;
use crate::event::{Cause, Failure};
use crate::matrix::Instance;
use crate::plan::{MemberPort, NamedPorts};
use crate::run::mutex::locked;

/// The machines of a cluster, or one instance alone.
pub(crate) struct Members {
    all: Vec<Member>,
    /// Indices of the members by the name of the instance, and by suite.
    by_name: HashMap<String, usize>,
    by_suite: HashMap<String, usize>,
    /// Whether they know each other: members of a cluster do.
    are_peers: bool,
    pub named_ports: NamedPorts,
    /// The living members as the last change left them.
    known: Mutex<Arc<Known>>,
}

/// What all know of the living members.
#[derive(Debug, Default)]
pub(crate) struct Known {
    pub peers: Arc<Peers>,
    /// Indices of the peers by suite.
    by_suite: HashMap<String, usize>,
    /// Variables with the facts of all peers, for commands.
    pub environment: Arc<BTreeMap<String, String>>,
    /// Only the variable that lists the hosts of the cluster, for commands without the others.
    pub hosts_variable: Arc<BTreeMap<String, String>>,
    /// Where each member is, by suite, for tools that connect by themselves.
    pub targets: Arc<BTreeMap<String, Target>>,
}

impl Known {
    /// What is known of the living member of suite `suite`.
    pub fn peer(&self, suite: &str) -> Option<&Peer> {
        let index = self.by_suite.get(suite);
        index.and_then(|index| self.peers.0.get(*index))
    }
}

impl Members {
    /// Of two with the same name or suite the first is found. Nobody is known before
    /// [`look_around`](Self::look_around).
    pub fn new(all: Vec<Member>, are_peers: bool) -> Self {
        let index = |name: fn(&Instance) -> &String| {
            let mut found = HashMap::new();
            for (index, member) in all.iter().enumerate() {
                found.entry(name(&member.instance).clone()).or_insert(index);
            }
            found
        };
        Self {
            by_name: index(|it| &it.name),
            by_suite: index(|it| &it.suite),
            all,
            are_peers,
            named_ports: NamedPorts::default(),
            known: Mutex::default(),
        }
    }

    pub fn iter(&self) -> std::slice::Iter<'_, Member> {
        self.all.iter()
    }

    /// Those whose machines exist.
    pub fn living(&self) -> impl Iterator<Item = &Member> {
        self.all.iter().filter(|member| member.lives())
    }

    /// The member that `instance` is.
    pub fn member(&self, instance: &Instance) -> Result<&Member, Failure> {
        self.named(&instance.name).ok_or_else(|| {
            let message = format!("{} is no member of this work", instance.name);
            Failure::new(Cause::Internal, message)
        })
    }

    /// The member whose instance is called `name`.
    pub fn named(&self, name: &str) -> Option<&Member> {
        let index = self.by_name.get(name);
        index.and_then(|index| self.all.get(*index))
    }

    /// The member of suite `suite`.
    pub fn of_suite(&self, suite: &str) -> Option<&Member> {
        let index = self.by_suite.get(suite);
        index.and_then(|index| self.all.get(*index))
    }

    /// The member that has `host` as a name or as its address.
    pub fn by_host(&self, host: &str) -> Option<&Member> {
        self.of_suite(host)
            .or_else(|| self.named(host))
            .or_else(|| {
                self.all.iter().find(|member| {
                    let peer = member.peer();
                    peer.address.as_deref() == Some(host) || peer.names().contains(&host)
                })
            })
    }

    /// All members as peers, also those that do not exist yet.
    pub fn peers(&self) -> Peers {
        Peers(self.all.iter().map(Member::peer).collect())
    }

    /// The variables that describe `peers` and their ports, and the hosts of all members for `no_proxy`.
    pub fn variables(&self, peers: &Peers) -> Arc<BTreeMap<String, String>> {
        let with_state = |member: &Member| {
            let state = member.state();
            (member.instance.peer(&state), state)
        };
        let members: Vec<_> = self.all.iter().map(with_state).collect();
        let mut environment = peers.environment();
        environment.insert(no_proxy::HOSTS.into(), no_proxy::list_hosts(&members));
        environment.extend(self.named_ports.variables(peers));
        environment.extend(NamedPorts(self.list_image_ports()).variables(peers));
        Arc::new(environment)
    }

    /// The ports that only the images of services name, as far as the limit of named ports allows.
    pub fn list_image_ports(&self) -> BTreeSet<MemberPort> {
        let services = self
            .all
            .iter()
            .filter(|member| member.instance.is_compose_service());
        let ports = services.flat_map(|member| {
            let numbers = member.image_ports().into_iter();
            numbers.map(|number| (member.instance.suite.clone(), number))
        });
        NamedPorts(self.named_ports.0.clone()).add(ports)
    }

    /// What all know of the living members since the last [`look_around`](Self::look_around).
    pub fn known(&self) -> Arc<Known> {
        locked(&self.known).clone()
    }

    /// Learns who lives, and from `target` where each is, if that can be known.
    pub fn look_around(&self, target: impl Fn(&Member) -> Option<Target>) {
        let mut known = Known::default();
        if self.are_peers {
            let peers = Peers(self.living().map(Member::peer).collect());
            known.environment = self.variables(&peers);
            let hosts = known.environment.get_key_value(no_proxy::HOSTS);
            let hosts = hosts.map(|(name, value)| (name.clone(), value.clone()));
            known.hosts_variable = Arc::new(hosts.into_iter().collect());
            let suites = peers.0.iter().map(|peer| peer.suite.clone());
            known.by_suite = suites.zip(0..).collect();
            known.peers = Arc::new(peers);
        }
        let target = |member: &Member| Some((member.instance.suite.clone(), target(member)?));
        known.targets = Arc::new(self.living().filter_map(target).collect());
        *locked(&self.known) = Arc::new(known);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::matrix::{Matrix, NoPlugins};
    use crate::state::StateFile;

    /// `db` and `web` on one platform, whose states are below `directory`.
    fn members(directory: &std::path::Path, are_peers: bool) -> Members {
        let text = "platforms: [{name: host}]\nsuites: [{name: db}, {name: web}]\n";
        let config = crate::matrix::tests::load(text).unwrap();
        let matrix = Matrix::build(&config, &NoPlugins).unwrap();
        let member = |instance: &Arc<Instance>| {
            let file = StateFile::new(directory, &instance.name);
            Member::new(
                instance,
                file,
                Default::default(),
                &Default::default(),
                None,
            )
        };
        Members::new(matrix.instances.iter().map(member).collect(), are_peers)
    }

    fn made(member: &Member, address: &str) {
        let mut state = member.state();
        state.set("last_action", "create");
        state.set("hostname", address);
        state.checkpoint().unwrap();
    }

    #[test]
    fn a_member_is_found_by_name_and_suite() {
        let directory = tempfile::tempdir().unwrap();
        let members = members(directory.path(), true);
        let db = members.named("db-host").unwrap();
        assert!(std::ptr::eq(db, members.of_suite("db").unwrap()));
        assert!(std::ptr::eq(db, members.member(&db.instance).unwrap()));
        assert!(members.named("db").is_none() && members.of_suite("db-host").is_none());
    }

    #[test]
    fn who_is_made_is_known_once_all_look_around() {
        let directory = tempfile::tempdir().unwrap();
        let members = members(directory.path(), true);
        made(members.of_suite("web").unwrap(), "10.0.0.2");
        assert!(members.known().peer("web").is_none());
        members.look_around(|_| Some(Target::default()));
        let known = members.known();
        let web = known.peer("web").unwrap();
        assert_eq!(web.address.as_deref(), Some("10.0.0.2"));
        assert!(known.peer("db").is_none() && members.peers().0.len() == 2);
        assert_eq!(known.targets.keys().collect::<Vec<_>>(), ["web"]);
        members.of_suite("web").unwrap().forget().unwrap();
        members.look_around(|_| None);
        assert!(members.known().peer("web").is_none());
        assert!(
            known.peer("web").is_some(),
            "who asked before keeps the old answer"
        );
    }

    #[test]
    fn an_instance_without_a_cluster_has_no_peers() {
        let directory = tempfile::tempdir().unwrap();
        let members = members(directory.path(), false);
        members.iter().for_each(|member| made(member, "10.0.0.2"));
        members.look_around(|_| Some(Target::default()));
        let known = members.known();
        assert!(known.peers.0.is_empty() && known.environment.is_empty());
        assert_eq!(known.targets.len(), 2);
    }
}
