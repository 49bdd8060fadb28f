//! Expressions that name nothing, checked before any machine is made.

use std::collections::HashMap;
use std::sync::{Arc, LazyLock};

use banquet_sdk::{Origin, Section};
use regex::Regex;

use crate::config::for_each_text;
use crate::expression::{Names, Wrong, exact, read_setting};
use crate::matrix::{Cluster, Instance, Kind, Matrix, Step, each};
use crate::plan::planner::Planner;
use crate::plan::request::Command;
use crate::plan::{Obstacle, Task};

/// An expression that cannot be used, and where it is written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Misnamed {
    pub wrong: Wrong,
    /// File, line and column.
    pub at: Option<Origin>,
}

/// The kinds of plugins whose values may hold expressions.
const USERS: [Kind; 2] = [Kind::Provisioner, Kind::Verifier];

/// All expressions of a configuration that cannot be used. What only the lack of a cluster makes
/// wrong is left to the work on the instance.
pub fn find_misnamed(matrix: &Matrix) -> Vec<Misnamed> {
    if matrix.clusters.is_empty() {
        return Vec::new();
    }
    let mut search = Search::default();
    for cluster in &matrix.clusters {
        search.cluster(cluster);
    }
    // Values that suites of clusters share with an instance of none stop only the work on that.
    let mut alone = Search::default();
    for instance in matrix.instances.iter().filter(|it| it.cluster.is_none()) {
        alone.instances(None, std::slice::from_ref(instance));
    }
    alone.found.retain(|it| !it.wrong.outside);
    search.found.extend(alone.found);
    search.found
}

impl Planner<'_> {
    /// Notes what the work of `task` would stumble over.
    pub(in crate::plan) fn expressions(
        &self,
        task: &Task,
        command: Command,
        found: &mut Vec<Obstacle>,
    ) {
        let reads_none = matches!(command, Command::Destroy | Command::Heal);
        if self.matrix.clusters.is_empty() || reads_none {
            return;
        }
        let mut search = Search::default();
        match task.whole_cluster() {
            Some(cluster) => search.cluster(cluster),
            None => search.instances(task.cluster.as_deref(), task.subject.members()),
        }
        found.extend(search.found.into_iter().map(|it| Obstacle {
            message: match it.at {
                Some(at) => format!("{at}: {}", it.wrong),
                None => it.wrong.to_string(),
            },
            hints: vec![it.wrong.help],
            ..Obstacle::default()
        }));
    }
}

#[derive(Default)]
struct Search {
    found: Vec<Misnamed>,
}

impl Search {
    fn cluster(&mut self, cluster: &Cluster) {
        self.instances(Some(cluster), &cluster.members);
        for node in &cluster.steps {
            each(node, &mut |step| self.step(cluster, step));
        }
    }

    fn instances(&mut self, cluster: Option<&Cluster>, instances: &[Arc<Instance>]) {
        let only_rolling = cluster.map(only_rolling).unwrap_or_default();
        for instance in instances {
            for kind in USERS {
                let rolling = only_rolling.get(&(instance.suite.clone(), kind)) == Some(&true);
                let names = Names::of(cluster, Some(instance), rolling);
                self.section(&instance.plugin(kind).section, &names, |_| true);
            }
            if cluster.is_some() {
                let names = Names::of(cluster, Some(instance), false);
                self.section(&instance.lifecycle, &names, mentions_port);
            }
        }
    }

    fn step(&mut self, cluster: &Cluster, step: &Arc<Step>) {
        let member = step
            .suite
            .as_deref()
            .and_then(|suite| cluster.member(suite));
        let names = Names::of(Some(cluster), member.map(Arc::as_ref), step.rolling);
        let reason = step
            .options
            .failure_reason
            .iter()
            .flat_map(|it| it.contains.iter().chain(&it.matches));
        for text in step
            .behavior()
            .expression_texts()
            .into_iter()
            .chain(reason.map(String::as_str))
        {
            self.text(text, &names, step.origin.as_ref());
        }
        if step.form().user_code().is_some() {
            self.section(&step.overrides, &names, |_| true);
        }
    }

    fn section(&mut self, section: &Section, names: &Names, is_read: fn(&str) -> bool) {
        for_each_text(section, &mut |text, pointer| {
            if text.contains("{{") && is_read(text) {
                self.text(text, names, section.origin(pointer));
            }
        });
    }

    fn text(&mut self, text: &str, names: &Names, at: Option<&Origin>) {
        let Err(wrong) = read_setting(text, names) else {
            return;
        };
        let at = at.map(|at| exact(at, &wrong.expression));
        let misnamed = Misnamed { wrong, at };
        if !self.found.contains(&misnamed) {
            self.found.push(misnamed);
        }
    }
}

/// By suite and kind of plugin: whether every step that reads its settings is a turn of `rolling`,
/// where `member` has a meaning.
type OnlyRolling = HashMap<(String, Kind), bool>;

fn only_rolling(cluster: &Cluster) -> OnlyRolling {
    let mut found = OnlyRolling::new();
    for node in &cluster.steps {
        each(node, &mut |step| {
            if let Some(key) = step.suite.clone().zip(step.form().user_code()) {
                *found.entry(key).or_insert(true) &= step.rolling;
            }
        });
    }
    found
}

/// Whether `text` may have an expression with a port. Only such texts of hooks are expanded:
/// Test Kitchen passes the braces in hooks on.
pub(crate) fn mentions_port(text: &str) -> bool {
    static PORT: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"\{\{[^}]*\bports[./]").expect("a valid pattern"));
    text.contains("{{") && PORT.is_match(text)
}
