//! What expressions may name at a place of the configuration.

use std::sync::Arc;

use super::wrong::Wrong;
use crate::config::resembles_any;
use crate::matrix::{Cluster, Instance};

/// The words with which a path begins.
pub(crate) const ROOTS: [&str; 6] = [
    "peers", "cluster", "instance", "suite", "platform", "member",
];

/// The word of outputs, both at the start of a path and as a fact of a member.
pub(crate) const OUTPUTS: &str = "outputs";

/// What is known of every member.
pub const FACTS: [&str; 6] = [
    "suite", "instance", "platform", "hostname", "address", "roles",
];
/// What is known of the cluster.
pub const CLUSTER: [&str; 3] = ["name", "platform", "multisuite"];
/// What is known of a suite and of a platform.
const NAME: [&str; 1] = ["name"];

/// Words that can stand without a fact in a step, each with the fact that it then means.
pub const SHORT_FORMS: [(&str, &str); 4] = [
    ("cluster", "name"),
    ("instance", "instance"),
    ("suite", "name"),
    ("platform", "name"),
];

/// What kind of thing a path leads to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shape {
    /// Everything that can be named.
    Root,
    /// `peers`: the members by suite, and `role`.
    Peers,
    /// `peers.role`: lists of members by role.
    Roles,
    /// The members of a role.
    Members,
    Member,
    /// `ports` of a member.
    Ports,
    Cluster,
    /// `suite` or `platform`.
    Named,
    /// A list of texts.
    Texts,
    Text,
    /// The outputs of a module, or anything in them. Their types are known only after an apply.
    Output,
}

/// What can be named at a place.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Names {
    /// The suites of the cluster's members; none outside of a cluster.
    pub members: Arc<Vec<String>>,
    /// The roles that any of them has.
    pub roles: Arc<Vec<String>>,
    /// Whether it is a place of a cluster.
    pub in_cluster: bool,
    /// Whether the value is one member's: then there are `instance` and `suite`.
    pub of_member: bool,
    /// Whether it is in a turn of `rolling`: then there is `member`.
    pub rolling: bool,
    /// Without a driver that has outputs, `{{outputs.x}}` is text for another tool.
    pub has_outputs: bool,
}

impl Names {
    /// What values of `cluster` may name: those of `member`, or of the workstation.
    pub fn of(cluster: Option<&Cluster>, member: Option<&Instance>, rolling: bool) -> Self {
        let (members, roles) = cluster.map(Cluster::names).unwrap_or_default();
        Self {
            members,
            roles,
            in_cluster: cluster.is_some(),
            of_member: member.is_some(),
            rolling: rolling && member.is_some(),
            has_outputs: cluster.is_some_and(Cluster::has_outputs)
                || member.is_some_and(|member| member.driver.section.has_outputs()),
        }
    }

    /// Whether an expression that begins with `path` is ours: a word of ours, a dot, and a fact. A
    /// fact that is nearly spelt right is taken for ours, so that it is reported.
    pub fn owns(&self, path: &str) -> bool {
        let Some((word, rest)) = path.split_once('.') else {
            return false;
        };
        if self.is_output(path) || (matches!(word, "instance" | "member") && self.is_output(rest)) {
            return true;
        }
        // Other tools have an `instance.port` or `instance.ports.http` of their own.
        let port = rest.strip_prefix("ports.").unwrap_or_default();
        let is_port = port.starts_with(|c: char| c.is_ascii_digit() || c == '[');
        let facts: &[&str] = match word {
            "peers" => return true,
            "instance" if is_port => return true,
            "member" if is_port && self.in_cluster => return true,
            "cluster" => &CLUSTER,
            "instance" => &FACTS,
            "suite" | "platform" if FACTS.contains(&fact_of(rest)) => return true,
            "suite" | "platform" => &NAME,
            // In a cluster outside of `rolling` it is reported: as text it would test something else.
            "member" if self.in_cluster => &FACTS,
            // `{{peer.web1.address}}`
            _ => {
                let member = |name: &String| name == fact_of(rest);
                return self.members.iter().any(member) && resembles_any(word, ["peers"]);
            }
        };
        resembles_any(fact_of(rest), facts.iter().copied())
    }

    /// Whether `inner`, the text after two braces, is a short form without blanks, such as
    /// `suite}}`, that has a value here.
    pub(super) fn has_short_form(&self, inner: &str) -> bool {
        SHORT_FORMS.iter().any(|(word, _)| {
            let is_written = inner
                .strip_prefix(word)
                .is_some_and(|it| it.starts_with("}}"));
            is_written && self.in_cluster && (self.of_member || *word == "cluster")
        })
    }

    /// Whether `path` begins with a word of ours and goes on.
    pub fn begins(&self, path: &str) -> bool {
        self.is_output(path)
            || path
                .split_once('.')
                .is_some_and(|(word, _)| ROOTS.contains(&word))
    }

    fn is_output(&self, path: &str) -> bool {
        self.has_outputs
            && path
                .split_once('.')
                .is_some_and(|(word, _)| word == OUTPUTS)
    }

    /// What `word` leads to from a thing of `shape`.
    pub fn step(&self, shape: Shape, word: &str) -> Result<Shape, Wrong> {
        match shape {
            Shape::Root | Shape::Member if self.has_outputs && word == OUTPUTS => Ok(Shape::Output),
            Shape::Root => self.root(word),
            Shape::Peers => self.peer(word),
            Shape::Roles if self.roles.iter().any(|role| role == word) => Ok(Shape::Members),
            Shape::Roles => Err(Wrong::among(
                format!("no member has the role `{word}`"),
                word,
                "roles",
                self.roles.iter().map(String::as_str),
            )),
            Shape::Members if is_number(word) => Ok(Shape::Member),
            Shape::Texts if is_number(word) => Ok(Shape::Text),
            Shape::Members | Shape::Texts => Err(Wrong::unplaced(
                format!("a list has no `{word}`"),
                "Go through it: `{{#each peers.role.ROLE}}{{this.address}} {{/each}}`.",
            )),
            Shape::Member => match word {
                "roles" => Ok(Shape::Texts),
                "ports" => Ok(Shape::Ports),
                _ if FACTS.contains(&word) => Ok(Shape::Text),
                _ => Err(unknown_fact(
                    "a member",
                    word,
                    &[&FACTS[..], &["ports"]].concat(),
                )),
            },
            Shape::Ports if parse_port(word).is_some() => Ok(Shape::Text),
            Shape::Ports => Err(Wrong::unplaced(
                format!("`{word}` is not a port"),
                "Write a number from 1 to 65535, as in `ports.8080`.",
            )),
            Shape::Cluster if CLUSTER.contains(&word) => Ok(Shape::Text),
            Shape::Cluster => Err(unknown_fact("a cluster", word, &CLUSTER)),
            Shape::Named if word == "name" => Ok(Shape::Text),
            Shape::Named => Err(unknown_fact("this", word, &NAME)),
            Shape::Output => Ok(Shape::Output),
            Shape::Text => Err(Wrong::unplaced(
                format!("a text has no `{word}`"),
                "Leave out what is behind the fact.",
            )),
        }
    }

    fn root(&self, word: &str) -> Result<Shape, Wrong> {
        let no_member = || {
            Wrong::unplaced(
                format!("`{word}` is known only where a value belongs to one member"),
                "Name the member: `peers.SUITE.FACT`.",
            )
        };
        match word {
            "peers" | "cluster" if !self.in_cluster => Err(outside_of_cluster()),
            "peers" => Ok(Shape::Peers),
            "cluster" => Ok(Shape::Cluster),
            "platform" if self.in_cluster || self.of_member => Ok(Shape::Named),
            "suite" if self.of_member => Ok(Shape::Named),
            "instance" if self.of_member => Ok(Shape::Member),
            "member" if self.rolling => Ok(Shape::Member),
            "instance" | "suite" | "platform" => Err(no_member()),
            "member" => Err(Wrong::unplaced(
                "`member` is known in `rolling` alone",
                "Name the member: `peers.SUITE.FACT`.",
            )),
            _ => Err(Wrong::among(
                format!("there is no `{word}`"),
                word,
                "words",
                ROOTS,
            )),
        }
    }

    fn peer(&self, word: &str) -> Result<Shape, Wrong> {
        if self.members.iter().any(|suite| suite == word) {
            return Ok(Shape::Member);
        }
        if word == "role" {
            return Ok(Shape::Roles);
        }
        Err(Wrong::among(
            format!("the cluster has no member `{word}`"),
            word,
            "members",
            self.members.iter().map(String::as_str),
        ))
    }
}

fn outside_of_cluster() -> Wrong {
    Wrong {
        outside: true,
        ..Wrong::unplaced(
            "the instance belongs to no cluster",
            "Put the value into a suite or step of a multisuite.",
        )
    }
}

/// The first word of a path.
fn fact_of(path: &str) -> &str {
    path.split(['.', '/', '[']).next().unwrap_or_default()
}

/// A port from 1 to 65535, without a sign or leading zeros.
pub fn parse_port(word: &str) -> Option<u16> {
    word.parse().ok().filter(|_| !word.starts_with(['0', '+']))
}

fn is_number(word: &str) -> bool {
    !word.is_empty() && word.chars().all(|c| c.is_ascii_digit())
}

fn unknown_fact(of: &str, word: &str, facts: &[&str]) -> Wrong {
    let reason = format!("{of} has no fact `{word}`");
    Wrong::among(reason, word, "facts", facts.iter().copied())
}
