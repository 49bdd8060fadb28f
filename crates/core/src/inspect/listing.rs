//! The clusters and instances with their last step and error, as `kitchen list --json` prints them.

use std::collections::{BTreeMap, HashMap};
use std::path::PathBuf;
use std::time::Duration;

use banquet_system::tasks::join_all;
use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use super::status::Status;
use crate::Session;
use crate::matrix::{Cluster, Instance, Selection};
use crate::state::made_with::Outdated;
use crate::state::{self, ClusterRecord, Project, StateFile};

/// It serialises as one list, with the clusters first.
#[derive(Clone, Debug)]
pub struct Listing {
    pub clusters: Vec<ClusterRow>,
    pub instances: Vec<InstanceRow>,
    /// For people: the machines that were made with other settings, and how to renew them.
    pub outdated: Vec<String>,
}

/// An instance, with the keys of Test Kitchen. Plugins have their [`class_name`].
#[derive(Clone, Debug, Default, Serialize)]
pub struct InstanceRow {
    pub instance: String,
    pub driver: String,
    pub provisioner: String,
    pub verifier: String,
    /// Whether it is a Compose service for which the file names no verifier.
    #[serde(skip)]
    pub has_idle_verifier: bool,
    /// The transport that Test Kitchen would name.
    pub transport: String,
    /// The transport that reaches the machine.
    pub transport_used: String,
    /// `unknown` if the state cannot be read; `last_error` then says why.
    pub last_action: Option<String>,
    pub last_error: Option<String>,
    /// Only from [`Session::list_live`].
    #[serde(flatten)]
    pub live: Option<LiveDetails>,
}

#[derive(Clone, Debug, Serialize)]
pub struct LiveDetails {
    pub log_path: PathBuf,
    pub structured_log_path: PathBuf,
    pub state_path: PathBuf,
    pub instance_session_id: Option<String>,
    pub status: Status,
}

#[derive(Clone, Debug, Default, Serialize)]
pub struct ClusterRow {
    pub cluster: String,
    /// The [`class_name`] of each driver, once.
    pub drivers: Vec<String>,
    pub members: Vec<String>,
    /// The suite of each member.
    #[serde(skip)]
    pub suites: Vec<String>,
    /// Whether any member exists.
    pub created: bool,
    /// Number and title of the last step that has ended.
    pub last_step: Option<String>,
    pub last_error: Option<String>,
    pub in_force: Vec<ActiveFault>,
    /// By the name of the member. Only from [`Session::list_live`].
    #[serde(skip_serializing_if = "Vec::is_empty", serialize_with = "as_map")]
    pub status: Vec<(String, Status)>,
}

/// A fault that a step has set and that was not undone yet.
#[derive(Clone, Debug, Serialize)]
pub struct ActiveFault {
    pub step: String,
    pub members: Vec<String>,
    pub since: jiff::Timestamp,
}

impl Serialize for Listing {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let clusters = self.clusters.iter().map(|row| json!(row));
        serializer.collect_seq(clusters.chain(self.instances.iter().map(|row| json!(row))))
    }
}

fn as_map<S: Serializer>(pairs: &[(String, Status)], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_map(pairs.iter().map(|(name, status)| (name, status)))
}

impl Session {
    /// Lists `selection` from the files in `.kitchen`, without calling a plugin.
    pub fn list(&self, selection: &Selection) -> Listing {
        Lister::new(self.project()).list(selection)
    }

    /// Like [`Session::list`], with the [`status`](Session::status) of each instance. The members of
    /// one cluster are asked at the same time, and so are the instances outside of clusters.
    pub async fn list_live(&self, selection: &Selection, probe: bool, limit: Duration) -> Listing {
        let mut lister = Lister::new(self.project());
        let mut groups = Vec::from_iter(selection.clusters.iter().map(|it| &it.members));
        groups.push(&selection.instances);
        for group in groups {
            let statuses = join_all(group.iter().map(|it| self.status(it, probe, limit))).await;
            let names = group.iter().map(|it| it.name.clone());
            lister.statuses.extend(names.zip(statuses));
        }
        lister.list(selection)
    }
}

struct Lister<'a> {
    project: &'a Project,
    /// Read with one scan of the directory, because most instances have no state.
    state_files: Result<BTreeMap<String, StateFile>, state::Error>,
    statuses: HashMap<String, Status>,
    outdated: Outdated,
}

/// The listed values of an instance's state.
#[derive(Default)]
struct LastAction {
    action: Option<String>,
    error: Option<String>,
    session: Option<String>,
}

impl<'a> Lister<'a> {
    fn new(project: &'a Project) -> Self {
        Self {
            project,
            state_files: project.state_files(),
            statuses: HashMap::new(),
            outdated: Outdated::default(),
        }
    }

    fn list(mut self, selection: &Selection) -> Listing {
        let (clusters, instances) = (selection.clusters.iter(), selection.instances.iter());
        Listing {
            clusters: clusters.map(|it| self.cluster_row(it)).collect(),
            instances: instances.map(|it| self.instance_row(it)).collect(),
            outdated: self.outdated.messages(),
        }
    }

    fn instance_row(&mut self, instance: &Instance) -> InstanceRow {
        let (name, last) = (&instance.name, self.last_action(instance));
        InstanceRow {
            instance: name.clone(),
            driver: class_name(&instance.driver.name),
            provisioner: class_name(&instance.provisioner.name),
            has_idle_verifier: instance.has_idle_verifier(),
            verifier: class_name(&instance.verifier.name),
            transport: class_name(instance.listed_transport()),
            transport_used: class_name(&instance.transport.name),
            last_action: last.action,
            last_error: last.error,
            live: self.statuses.get(name).map(|status| LiveDetails {
                log_path: self.project.log_file(name),
                structured_log_path: self.project.log_file(name).with_extension("ndjson"),
                state_path: self.project.state_file(name).path().into(),
                instance_session_id: last.session,
                status: status.clone(),
            }),
        }
    }

    fn cluster_row(&mut self, cluster: &Cluster) -> ClusterRow {
        let mut row = ClusterRow {
            cluster: cluster.name.clone(),
            ..ClusterRow::default()
        };
        for member in &cluster.members {
            let (driver, last) = (class_name(&member.driver.name), self.last_action(member));
            if !row.drivers.contains(&driver) {
                row.drivers.push(driver);
            }
            row.members.push(member.name.clone());
            row.suites.push(member.suite.clone());
            row.created |= last.action.is_some();
            let error = last.error.map(|error| format!("{}: {error}", member.suite));
            row.last_error = row.last_error.or(error);
            if let Some(status) = self.statuses.get(&member.name) {
                row.status.push((member.name.clone(), status.clone()));
            }
        }
        match ClusterRecord::read(&self.project.kitchen(), &cluster.name) {
            Err(error) => row.last_error = Some(error.to_string()),
            Ok(record) => {
                if let Some(step) = record.last().filter(|_| row.created) {
                    row.last_step = Some(format!("{} {}", step.number, step.title));
                    row.last_error = step.error.clone().or(row.last_error);
                }
                let faults = record.broken.iter().map(|fault| ActiveFault {
                    step: fault.step.clone(),
                    members: fault.instances().cloned().collect(),
                    since: fault.since,
                });
                row.in_force = faults.collect();
            }
        }
        row
    }

    fn last_action(&mut self, instance: &Instance) -> LastAction {
        let unreadable = |error: &state::Error| LastAction {
            action: Some("unknown".into()),
            error: Some(error.to_string()),
            session: None,
        };
        let file = self.state_files.as_ref().map(|it| it.get(&instance.name));
        let state = match file.map(|file| file.map(StateFile::read)) {
            Ok(None) => return LastAction::default(),
            Ok(Some(Ok(state))) => state,
            Ok(Some(Err(error))) => return unreadable(&error),
            Err(error) => return unreadable(error),
        };
        self.outdated.compare(instance, &state, &self.project.root);
        let text = |key: &str| {
            let text = state.get(key).and_then(Value::as_str);
            text.filter(|it| !it.is_empty()).map(str::to_owned)
        };
        LastAction {
            action: text("last_action"),
            error: text("last_error"),
            session: text("instance_session_id"),
        }
    }
}

/// The name of a plugin's class in Test Kitchen: `chef_zero` is `ChefZero`.
pub fn class_name(plugin: &str) -> String {
    plugin
        .split('_')
        .map(banquet_system::text::capitalize)
        .collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn names_of_classes() {
        for (name, class) in [
            ("docker", "Docker"),
            ("chef_zero", "ChefZero"),
            ("ec2", "Ec2"),
        ] {
            assert_eq!(super::class_name(name), class);
        }
    }
}
