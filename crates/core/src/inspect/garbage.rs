//! Finds and removes the resources, snapshots and cluster records that earlier runs left behind.

use std::time::SystemTime;

use serde::{Serialize, Serializer};
use serde_json::json;

use crate::Session;
use crate::leftovers::{self, Class, How, Outcome, Row, Silent};
use crate::snapshots::Snapshot;
use crate::state::{self, ClusterRecord, Found, Lock};

/// It serialises as `kitchen gc --json` prints it.
#[derive(Serialize)]
pub struct Garbage {
    /// The id in the labels of the project's resources.
    pub project: String,
    /// All resources with these labels, also those in use.
    pub things: Vec<Row>,
    /// The drivers that did not answer.
    pub silent: Vec<Silent>,
    /// Clusters that are no longer configured, and of which only the record is left.
    #[serde(skip)]
    pub records: Vec<String>,
}

impl Session {
    /// Asks all drivers for the project's resources, and removes the leftovers if `how` says so.
    /// Snapshots and cluster records stay.
    pub async fn collect_garbage(&self, how: How) -> Result<Garbage, state::Error> {
        let (project, matrix, strays) = (self.project(), self.matrix(), self.strays());
        let found = leftovers::survey(project, matrix, &strays, self.registry(), how.limit).await;
        let things = leftovers::remove(project, matrix, found.things, how).await?;
        let kitchen = project.kitchen();
        let mut readable = ClusterRecord::names(&kitchen);
        readable.retain(|name| ClusterRecord::check_format(&kitchen, name).is_ok());
        let empty = strays.clusters.iter().filter(|it| it.members.is_empty());
        let names = empty.map(|it| it.name.clone());
        Ok(Garbage {
            project: project.id.clone(),
            things,
            silent: found.silent,
            records: names.filter(|name| readable.contains(name)).collect(),
        })
    }

    /// Removes one of `Garbage::records` under the cluster's lock.
    pub fn remove_cluster_record(&self, cluster: &str) -> Result<(), state::Error> {
        let kitchen = self.project().kitchen();
        let _lock = Lock::take(&kitchen, cluster, "gc", None)?;
        ClusterRecord::remove(&kitchen, cluster)
    }

    /// Whether `subject` has [surplus snapshots](Session::surplus_snapshots), and no process uses it.
    pub fn can_collect_snapshots(&self, subject: &str, how: How) -> Result<bool, state::Error> {
        let kitchen = self.project().kitchen();
        Ok(!self.surplus_snapshots(subject, how).is_empty()
            && !matches!(Lock::look(&kitchen, subject)?, Found::Held(_)))
    }

    /// The snapshots of `subject` that are incomplete or over a limit. With [`How::all`], all its
    /// snapshots. A subject that is not configured keeps only its complete named snapshots: another
    /// branch or kitchen file may have it.
    pub fn surplus_snapshots(&self, subject: &str, how: How) -> Vec<Snapshot> {
        let store = self.snapshots();
        let mut found = if how.all {
            store.of(subject)
        } else if store.subject(subject).is_none() {
            let mut unused = store.of(subject);
            unused.retain(|snapshot| snapshot.is_checkpoint() || !snapshot.is_complete());
            unused
        } else {
            store.surplus(subject, &[])
        };
        if let Some(least) = how.older_than {
            found.retain(|it| {
                SystemTime::from(it.saved)
                    .elapsed()
                    .is_ok_and(|age| age >= least)
            });
        }
        found
    }
}

impl Serialize for Row {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let orphan = &self.thing.orphan;
        let identity = &orphan.identity;
        let class = self.class.as_ref().map(Class::word);
        let (outcome, message) = match &self.outcome {
            Outcome::Left => ("left", None),
            Outcome::Removed => ("removed", None),
            Outcome::Failed(error) => ("failed", Some(&error.message)),
            Outcome::Young => ("young", None),
            Outcome::Kept => ("kept", None),
            Outcome::Held(by) => ("held", Some(by)),
        };
        json!({
            "resource": orphan.resource,
            "driver": self.thing.asked.name,
            "cluster": identity.cluster,
            "instance": (!identity.instance.is_empty()).then_some(&identity.instance),
            "run": identity.run,
            "age": orphan.age,
            "class": class,
            "outcome": outcome,
            // The earlier names of `class` and `outcome`, which scripts still read.
            "standing": class,
            "fate": outcome,
            "message": message,
        })
        .serialize(serializer)
    }
}

impl Serialize for Silent {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        json!({"driver": self.driver, "used": self.used, "message": self.error.message})
            .serialize(serializer)
    }
}
