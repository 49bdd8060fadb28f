//! Whether anybody still wants a thing: data in, a word out.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use banquet_sdk::{Identity, Orphan};
use serde_json::{Map, Value};

use crate::config::reproducer::{EXPERIMENT_FILE, EXPLORATION_LOCK};
use crate::matrix::Matrix;
use crate::state::{Error, Found, Holder, Lock, Maker, Project};

/// How a thing stands to the project as it is now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Class {
    /// The run that made it was killed.
    Killed(Holder),
    /// The configuration has no such instance or cluster any more.
    Unconfigured,
    /// Its instance has no state.
    Lost,
    /// The state of its instance does not know it.
    Replaced,
    /// No command on its instance has ended since it was made.
    Unfinished,
    /// The state of its instance knows it.
    InUse,
    /// It is kept to be used again.
    Cached,
    /// It was kept to be used again, and nothing that the configuration has would.
    Superseded,
    /// The state of its instance cannot be read.
    Unreadable,
}

impl Class {
    /// Whether it was left behind; with `all`, what instances use that exist counts as well.
    pub(crate) fn is_left(&self, all: bool) -> bool {
        match self {
            Self::Killed(_)
            | Self::Unconfigured
            | Self::Lost
            | Self::Replaced
            | Self::Unfinished
            | Self::Superseded => true,
            Self::InUse | Self::Cached => all,
            Self::Unreadable => false,
        }
    }

    /// One word, for programs.
    pub fn word(&self) -> &'static str {
        match self {
            Self::Killed(_) => "killed",
            Self::Unconfigured => "unconfigured",
            Self::Lost => "lost",
            Self::Replaced => "replaced",
            Self::Unfinished => "unfinished",
            Self::InUse => "in_use",
            Self::Cached => "cached",
            Self::Superseded => "superseded",
            Self::Unreadable => "unreadable",
        }
    }
}

impl fmt::Display for Class {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = match self {
            Self::Killed(holder) => {
                return write!(
                    f,
                    "kitchen {} of {} was killed",
                    holder.command, holder.since
                );
            }
            Self::Unconfigured => "not in the configuration any more",
            Self::Lost => "its state is lost",
            Self::Replaced => "its state does not know it",
            Self::Unfinished => "its creation never ended",
            Self::InUse => "in use",
            Self::Cached => "kept to be used again",
            Self::Superseded => "nothing uses it as it is",
            Self::Unreadable => "its state cannot be read",
        };
        f.write_str(text)
    }
}

/// The files that have a newer format.
#[derive(Debug, Default)]
struct NewerFiles {
    /// Whether that of the project's name has.
    project: bool,
    instances: BTreeSet<String>,
    clusters: BTreeSet<String>,
}

/// What is known of a project, to compare with.
#[derive(Debug, Default)]
pub struct Facts {
    /// The locks of the instances that the configuration has.
    instances: BTreeMap<String, String>,
    /// The members of the clusters that the configuration has.
    clusters: BTreeMap<String, Vec<String>>,
    /// The states that there are; none where one cannot be read.
    pub(crate) states: BTreeMap<String, Option<Map<String, Value>>>,
    /// Names of the instances and clusters of other configurations, as `KITCHEN_YAML` chose them, that
    /// are still there.
    elsewhere: BTreeSet<String>,
    /// An exploration that was killed, with the names of its instances and clusters.
    abandoned: Option<(Holder, BTreeSet<String>)>,
    newer: NewerFiles,
}

impl Facts {
    /// What the configuration has.
    pub fn of(matrix: &Matrix) -> Self {
        let instances = matrix.instances.iter().map(|instance| {
            let lock = instance.cluster.as_ref().unwrap_or(&instance.name);
            (instance.name.clone(), lock.clone())
        });
        let clusters = matrix.clusters.iter().map(|cluster| {
            let members = cluster.members.iter().map(|member| member.name.clone());
            (cluster.name.clone(), members.collect())
        });
        Self {
            instances: instances.collect(),
            clusters: clusters.collect(),
            ..Self::default()
        }
    }

    /// Reads all states anew.
    pub(crate) fn read_states(&mut self, project: &Project) -> Result<(), Error> {
        let read = project.state_files()?.into_iter().map(|(name, file)| {
            let values = file.read().ok();
            (name, values)
        });
        self.states = read
            .filter(|(_, it)| it.as_ref().is_none_or(|it| !it.is_empty()))
            .collect();
        let makers = self.states.iter().filter_map(|(name, state)| {
            let maker = Maker::of(state.as_ref()?)?;
            let is_anothers = project.is_anothers(maker.file.as_deref());
            is_anothers.then(|| [Some(name.clone()), maker.cluster])
        });
        self.elsewhere = makers.flatten().flatten().collect();
        self.abandoned = match Lock::look(&project.kitchen(), EXPLORATION_LOCK) {
            Ok(Found::Killed(holder)) => Some((holder, self.list_explored())),
            _ => None,
        };
        self.newer = NewerFiles {
            project: project.check_format().is_err(),
            instances: project.newer_states().into_keys().collect(),
            clusters: project.newer_clusters().into_keys().collect(),
        };
        Ok(())
    }

    /// The instances and clusters that an exploration has made.
    fn list_explored(&self) -> BTreeSet<String> {
        let names = self.states.iter().filter_map(|(name, state)| {
            let maker = Maker::of(state.as_ref()?)?;
            let is_explored = maker.file?.ends_with(EXPERIMENT_FILE);
            is_explored.then(|| [Some(name.clone()), maker.cluster])
        });
        names.flatten().flatten().collect()
    }

    /// Whether a file of a newer format may describe or need the things of `identity`.
    fn may_belong_to_newer_version(&self, identity: &Identity) -> bool {
        let NewerFiles {
            project,
            instances,
            clusters,
        } = &self.newer;
        let is_shared_with_newer = match &identity.cluster {
            Some(cluster) => {
                // Any instance may be a member of a cluster that the configuration does not have.
                let members = self.clusters.get(cluster);
                let may_be_member = |name| members.is_none_or(|it| it.contains(name));
                clusters.contains(cluster) || instances.iter().any(may_be_member)
            }
            None => identity.instance.is_empty() && !instances.is_empty(),
        };
        *project || instances.contains(&identity.instance) || is_shared_with_newer
    }

    /// The locks under which something of `identity` is worked on: by the labels, and by the
    /// configuration as it is now.
    pub(crate) fn locks(&self, identity: &Identity) -> BTreeSet<String> {
        let by_label = identity.cluster.as_ref().unwrap_or(&identity.instance);
        let now = self.instances.get(&identity.instance);
        now.into_iter().chain([by_label]).cloned().collect()
    }

    /// Those of `locks` that the configuration has, or that were taken here before: a label may
    /// name what it likes, and no file is made, opened or emptied for it.
    pub fn ours(
        &self,
        project: &Project,
        locks: &BTreeSet<String>,
    ) -> Result<BTreeSet<String>, Error> {
        let known = Lock::known(&project.kitchen())?;
        let configured: BTreeSet<&String> = self.instances.values().collect();
        let ours = locks
            .iter()
            .filter(|name| configured.contains(name) || known.contains(*name));
        Ok(ours.cloned().collect())
    }

    /// The members that the configuration gives a cluster.
    pub fn members(&self, cluster: &str) -> &[String] {
        self.clusters.get(cluster).map_or(&[], Vec::as_slice)
    }

    /// How `orphan` stands; `killed` are the last holders of its locks that were killed.
    pub fn classify(&self, orphan: &Orphan, killed: &[Holder]) -> Class {
        let identity = &orphan.identity;
        if self.may_belong_to_newer_version(identity) {
            return Class::Unreadable;
        }
        let mut states = self.states.values().flatten();
        let noted = states.any(|state| orphan.is_noted_in(state));
        let shared = identity.instance.is_empty();
        // The project's own, whatever its instances: what is kept is so on purpose.
        if shared && identity.cluster.is_none() {
            return if orphan.cache || noted {
                Class::Cached
            } else {
                Class::Superseded
            };
        }
        let configured = match (&identity.cluster, shared) {
            (Some(cluster), true) => self.clusters.contains_key(cluster),
            // One that was made in a cluster that is no more is not the one of the configuration.
            (cluster, _) => self
                .instances
                .get(&identity.instance)
                .is_some_and(|now| cluster.as_ref().is_none_or(|it| it == now)),
        };
        if orphan.cache && (configured || noted) {
            return Class::Cached;
        }
        let maker = |holder: &&Holder| holder.run.as_ref() == Some(&identity.run);
        if let Some(killer) = killed.iter().find(maker) {
            return Class::Killed(killer.clone());
        }
        if let Some((killer, names)) = &self.abandoned
            && names.contains(identity.cluster.as_ref().unwrap_or(&identity.instance))
        {
            return Class::Killed(killer.clone());
        }
        if !configured {
            let mut names = [Some(&identity.instance), identity.cluster.as_ref()].into_iter();
            return if names.any(|name| name.is_some_and(|it| self.elsewhere.contains(it))) {
                Class::InUse
            } else {
                Class::Unconfigured
            };
        }
        if shared {
            self.classify_shared(orphan, noted)
        } else {
            self.classify_own(orphan, noted)
        }
    }

    fn classify_own(&self, orphan: &Orphan, noted: bool) -> Class {
        match self.states.get(&orphan.identity.instance) {
            None => Class::Lost,
            Some(None) => Class::Unreadable,
            Some(Some(_)) if !noted && !orphan.names.is_empty() => Class::Replaced,
            Some(Some(state)) if !is_ended(state) => Class::Unfinished,
            Some(Some(_)) => Class::InUse,
        }
    }

    /// Of what the members of a cluster share.
    fn classify_shared(&self, orphan: &Orphan, noted: bool) -> Class {
        let cluster = orphan.identity.cluster.as_deref().unwrap_or_default();
        let members = self.members(cluster).iter();
        let states: Vec<_> = members.filter_map(|it| self.states.get(it)).collect();
        if states.is_empty() {
            Class::Lost
        } else if noted || orphan.names.is_empty() {
            Class::InUse
        } else if states.contains(&&None) {
            Class::Unreadable
        } else {
            Class::Replaced
        }
    }
}

/// Whether a command has ended since the machine was begun, well or not.
pub fn is_ended(state: &Map<String, Value>) -> bool {
    ["last_action", "last_attempted_action"]
        .iter()
        .any(|key| state.get(*key).is_some_and(|value| !value.is_null()))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn identity(cluster: Option<&str>, instance: &str) -> Identity {
        Identity {
            project: "p".into(),
            cluster: cluster.map(Into::into),
            instance: instance.into(),
            suite: "s".into(),
            platform: "host".into(),
            run: "r1".into(),
        }
    }

    fn orphan(cluster: Option<&str>, instance: &str) -> Orphan {
        Orphan {
            names: vec!["id1".into(), "name1".into()],
            ..Orphan::new(identity(cluster, instance), "container name1")
        }
    }

    /// A cluster `app-host` of `a-host` and `b-host`, and an instance `c-host`, with these states.
    fn facts(states: Value) -> Facts {
        let Value::Object(states) = states else {
            panic!("states by instance");
        };
        let states = states
            .into_iter()
            .map(|(name, state)| (name, state.as_object().cloned()));
        let lock = |name: &str, lock: &str| (name.to_owned(), lock.to_owned());
        Facts {
            instances: [
                lock("a-host", "app-host"),
                lock("b-host", "app-host"),
                lock("c-host", "c-host"),
            ]
            .into(),
            clusters: [("app-host".into(), vec!["a-host".into(), "b-host".into()])].into(),
            states: states.collect(),
            abandoned: None,
            elsewhere: BTreeSet::new(),
            newer: NewerFiles::default(),
        }
    }

    fn holder(run: &str) -> Holder {
        Holder {
            pid: 7,
            command: "test".into(),
            since: "2026-01-01 00:00:00".into(),
            run: Some(run.into()),
        }
    }

    #[test]
    fn a_machine_is_checked_by_its_state() {
        for (states, class) in [
            (json!({}), Class::Lost),
            (json!({"b-host": {"container_id": "id1"}}), Class::Lost),
            (json!({"a-host": null}), Class::Unreadable),
            (
                json!({"a-host": {"container_name": "name1"}}),
                Class::Unfinished,
            ),
            (
                json!({"a-host": {"container_id": "id1", "last_action": "create"}}),
                Class::InUse,
            ),
            (
                json!({"a-host": {"container_id": "id1", "last_action": null,
                    "last_attempted_action": "create", "last_error": "no"}}),
                Class::InUse,
            ),
            (
                json!({"a-host": {"container_id": "id2", "last_action": "create"}}),
                Class::Replaced,
            ),
        ] {
            let found = facts(states.clone()).classify(&orphan(Some("app-host"), "a-host"), &[]);
            assert_eq!(found, class, "{states}");
        }
    }

    #[test]
    fn a_driver_whose_states_say_nothing_gets_the_benefit_of_the_doubt() {
        let mut machine = orphan(None, "c-host");
        machine.names.clear();
        let facts = facts(json!({"c-host": {"last_action": "verify"}}));
        assert_eq!(facts.classify(&machine, &[]), Class::InUse);
    }

    #[test]
    fn what_members_share_is_checked_by_all_of_them() {
        let network = orphan(Some("app-host"), "");
        for (states, class) in [
            (json!({}), Class::Lost),
            (json!({"c-host": {"last_action": "create"}}), Class::Lost),
            (json!({"b-host": {"network": "name1"}}), Class::InUse),
            (json!({"b-host": {"network": "name2"}}), Class::Replaced),
            (
                json!({"a-host": {"network": "name2"}, "b-host": null}),
                Class::Unreadable,
            ),
        ] {
            assert_eq!(
                facts(states.clone()).classify(&network, &[]),
                class,
                "{states}"
            );
        }
    }

    #[test]
    fn a_killed_run_leaves_behind_what_it_made_and_nothing_else() {
        let state = json!({"a-host": {"container_id": "id1", "last_action": "create"}});
        let machine = orphan(Some("app-host"), "a-host");
        let facts = facts(state);
        assert_eq!(
            facts.classify(&machine, &[holder("r1")]),
            Class::Killed(holder("r1"))
        );
        assert_eq!(facts.classify(&machine, &[holder("r2")]), Class::InUse);
        let nameless = Holder {
            run: None,
            ..holder("")
        };
        assert_eq!(facts.classify(&machine, &[nameless]), Class::InUse);
    }

    #[test]
    fn what_the_configuration_lacks_was_left_behind_whatever_the_states_say() {
        let known = facts(json!({"old-host": {"container_id": "id1", "last_action": "create"}}));
        assert_eq!(
            known.classify(&orphan(None, "old-host"), &[]),
            Class::Unconfigured
        );
        assert_eq!(
            known.classify(&orphan(Some("old"), ""), &[]),
            Class::Unconfigured
        );
        // A member is in the network of its cluster, and that has another name now.
        let moved = orphan(Some("old"), "a-host");
        assert_eq!(known.classify(&moved, &[]), Class::Unconfigured);
    }

    #[test]
    fn an_image_is_kept_for_instances_that_may_want_it_again() {
        let image = |instance| Orphan {
            cache: true,
            ..orphan(None, instance)
        };
        let none = facts(json!({}));
        assert_eq!(
            none.classify(&image("c-host"), &[holder("r1")]),
            Class::Cached
        );
        assert_eq!(none.classify(&image("old-host"), &[]), Class::Unconfigured);
        let used = facts(json!({"c-host": {"docker_image": "name1", "last_action": "create"}}));
        assert_eq!(used.classify(&image("old-host"), &[]), Class::Cached);
        assert!(!Class::Cached.is_left(false) && Class::Cached.is_left(true));
    }

    #[test]
    fn what_is_the_projects_own_is_kept_while_the_driver_or_a_state_wants_it() {
        let image = |cache| Orphan {
            cache,
            ..orphan(None, "")
        };
        let none = facts(json!({}));
        assert_eq!(none.classify(&image(true), &[]), Class::Cached);
        assert_eq!(none.classify(&image(false), &[]), Class::Superseded);
        let used = facts(json!({"c-host": {"docker_image": "name1", "last_action": "create"}}));
        assert_eq!(used.classify(&image(false), &[]), Class::Cached);
        assert!(Class::Superseded.is_left(false));
    }

    #[test]
    fn locks_are_those_of_the_labels_and_of_the_configuration() {
        let locks = |cluster, instance| {
            let found = facts(json!({})).locks(&identity(cluster, instance));
            found.into_iter().collect::<Vec<_>>()
        };
        assert_eq!(locks(Some("app-host"), "a-host"), ["app-host"]);
        assert_eq!(locks(Some("old"), "a-host"), ["app-host", "old"]);
        assert_eq!(locks(None, "a-host"), ["a-host", "app-host"]);
        assert_eq!(locks(Some("app-host"), ""), ["app-host"]);
        assert_eq!(locks(None, "old-host"), ["old-host"]);
    }

    #[test]
    fn machines_of_newer_files_are_never_left_behind() {
        let mut facts = facts(json!({}));
        let is_left = |facts: &Facts, cluster, instance| {
            facts
                .classify(&orphan(cluster, instance), &[])
                .is_left(true)
        };
        facts.newer.instances.insert("gone-host".into());
        assert!(!is_left(&facts, None, "gone-host"));
        assert!(!is_left(&facts, Some("former-host"), ""));
        assert!(!is_left(&facts, None, ""));
        assert!(is_left(&facts, Some("app-host"), "a-host"));
        facts.newer.clusters.insert("app-host".into());
        assert!(!is_left(&facts, Some("app-host"), "a-host"));
        assert!(is_left(&facts, None, "c-host"));
    }
}
