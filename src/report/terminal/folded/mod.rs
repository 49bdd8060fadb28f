//! Folds the lines of a cluster for a terminal, so that one row remains of each step.
//!
//! [`crate::report::Report`] passes each event through it, after the log files have got all lines. `cluster`
//! follows one cluster, `lines` decides what outlasts its step, and `row` draws a result.

mod cluster;
mod lines;
mod row;

use std::collections::HashMap;

use banquet_core::run::{Event, EventKind};
use banquet_core::verdict::progress::Progress;

use self::cluster::Cluster;
pub(crate) use self::row::Shown;
use crate::report::lines::line::Line;

/// The clusters that are running, by name.
pub(crate) struct Folded {
    clusters: HashMap<String, Cluster>,
    /// Whether several subjects can run at once, so that a row must name its cluster.
    is_concurrent: bool,
}

impl Folded {
    pub fn new(is_concurrent: bool) -> Self {
        Self {
            clusters: HashMap::new(),
            is_concurrent,
        }
    }

    /// Takes the `lines` of an event that `progress` already knows, and returns what to show now.
    pub fn fold(&mut self, progress: &Progress, event: &Event, lines: Vec<Line>) -> Vec<Shown> {
        match &event.kind {
            EventKind::SubjectStarted {
                subject,
                cluster: true,
                ..
            } => {
                if let Some(subject) = progress.subject(subject) {
                    let cluster =
                        Cluster::new(subject, &progress.run.platforms, self.is_concurrent);
                    self.clusters.insert(subject.name.clone(), cluster);
                    return vec![Shown::Line(cluster::heading(subject))];
                }
            }
            EventKind::SubjectFinished { subject, .. } => {
                if let Some(mut cluster) = self.clusters.remove(subject) {
                    return cluster.close();
                }
            }
            // The summary has it, with its advice.
            EventKind::PassedWeakly { subject, .. } if self.clusters.contains_key(subject) => {
                return Vec::new();
            }
            // Samples are frequent, and have no lines.
            EventKind::HeartbeatSampled { .. } => {}
            kind => {
                if let Some(place) = kind.place()
                    && let Some(cluster) = self.clusters.get_mut(&place.subject)
                    && let Some(subject) = progress.subject(&place.subject)
                {
                    return cluster.fold(subject, event, place, lines);
                }
            }
        }
        lines.into_iter().map(Shown::Line).collect()
    }

    /// The last lines of the running step of `subject`, the oldest first.
    pub fn last_lines(&self, subject: &str, count: usize) -> Vec<&Line> {
        self.clusters
            .get(subject)
            .map(|cluster| cluster.output.last(count))
            .unwrap_or_default()
    }
}
