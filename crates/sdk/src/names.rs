//! Names that come from labels, tags, arguments of processes, messages of plugins, or files that
//! others may write. One set of rules checks them: what cannot be a name of this
//! program's is none of its names, and no such name leads out of a directory that it is joined to.

use std::fmt;
use std::ops::Deref;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Longest name, in bytes: what file systems take, less room for an ending such as `.lock`.
pub const LONGEST: usize = 240;
/// How much of a refused name an error shows, in characters.
const SHOWN: usize = 60;

/// A text that is no name, and why.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{name:?} is no {what}: {why}")]
pub struct NotAName {
    /// What it should name.
    pub what: &'static str,
    /// The text, shortened.
    pub name: String,
    /// What is wrong with it.
    pub why: &'static str,
}

/// Whether a character can mislead a reader or a terminal: a control character (line break, NUL,
/// escape), or a character of Unicode that reverses the direction of text or breaks a line.
pub fn is_harmful(character: char) -> bool {
    character.is_control()
        || matches!(character, '\u{061c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}'
            | '\u{2066}'..='\u{2069}')
}

/// Id of a run: ASCII letters, digits, `-`, `_` and `.`.
#[derive(
    Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(try_from = "String")]
pub struct RunId(String);

impl RunId {
    /// The id that `text` is.
    pub fn parse(text: impl Into<String>) -> Result<Self, NotAName> {
        let text = text.into();
        check(&text, "id of a run", is_id)?;
        Ok(Self(text))
    }

    /// The id as it was written.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl Deref for RunId {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl TryFrom<String> for RunId {
    type Error = NotAName;

    fn try_from(text: String) -> Result<Self, NotAName> {
        Self::parse(text)
    }
}

impl fmt::Display for RunId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Fails unless `name` can be that of an instance, which is also the name of a file.
pub fn check_instance_name(name: &str) -> Result<(), NotAName> {
    check(name, "name of an instance", is_file_name)
}

/// Says why a text breaks it.
type Rule = fn(&str) -> Result<(), &'static str>;

fn check(text: &str, what: &'static str, rule: Rule) -> Result<(), NotAName> {
    rule(text).map_err(|why| NotAName {
        what,
        name: text.chars().take(SHOWN).collect(),
        why,
    })
}

fn is_id(text: &str) -> Result<(), &'static str> {
    is_file_name(text)?;
    let fits = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.');
    if text.chars().all(fits) {
        Ok(())
    } else {
        Err("it holds more than letters, digits, `-`, `_` and `.`")
    }
}

fn is_file_name(text: &str) -> Result<(), &'static str> {
    is_text(text)?;
    // A colon is part of a path on Windows alone.
    if text.contains(['/', '\\']) || (cfg!(windows) && text.contains(':')) {
        return Err("it is a path");
    }
    if text.starts_with('.') {
        Err("it begins with a dot")
    } else {
        Ok(())
    }
}

fn is_part(text: &str) -> Result<(), &'static str> {
    is_text(text)?;
    let outside = |part: &str| part.is_empty() || part == "." || part == "..";
    if text.split(['/', '\\']).any(outside) {
        Err("it is a path that leads elsewhere")
    } else {
        Ok(())
    }
}

fn is_text(text: &str) -> Result<(), &'static str> {
    if text.is_empty() {
        return Err("it is empty");
    }
    if text.len() > LONGEST {
        return Err("it is too long");
    }
    if text.chars().any(is_harmful) {
        Err("it holds a control character")
    } else {
        Ok(())
    }
}

/// An [`Identity`] as labels state it, not checked yet. A missing label is an empty text.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct Claim {
    /// Id of the project: the same for every command in its directory.
    pub project: String,
    /// Name of the cluster; none of an instance outside of clusters.
    #[serde(default)]
    pub cluster: Option<String>,
    /// The instance; empty for what the members of a cluster share.
    #[serde(default)]
    pub instance: String,
    /// Name of the suite, which is the name of the member in its cluster.
    #[serde(default)]
    pub suite: String,
    /// The platform of the instance (`centos-7`).
    #[serde(default)]
    pub platform: String,
    /// Id of the run that asks, or that created the machine.
    #[serde(default)]
    pub run: String,
}

impl Claim {
    /// The owner of a resource with these labels. Fails if the kitchen cannot have written them.
    pub fn identity(self) -> Result<Identity, NotAName> {
        check(&self.project, "id of a project", is_id)?;
        let cluster = self.cluster.as_deref().unwrap_or_default();
        let optional: [(&str, &str, Rule); 5] = [
            (cluster, "name of a cluster", is_file_name),
            (&self.instance, "name of an instance", is_file_name),
            (&self.suite, "name of a suite or platform", is_part),
            (&self.platform, "name of a suite or platform", is_part),
            (&self.run, "id of a run", is_id),
        ];
        for (name, what, rule) in optional {
            if !name.is_empty() {
                check(name, what, rule)?;
            }
        }
        Ok(Identity {
            project: self.project,
            cluster: self.cluster.filter(|cluster| !cluster.is_empty()),
            instance: self.instance,
            suite: self.suite,
            platform: self.platform,
            run: self.run,
        })
    }
}

impl From<Identity> for Claim {
    fn from(it: Identity) -> Self {
        Self {
            project: it.project,
            cluster: it.cluster,
            instance: it.instance,
            suite: it.suite,
            platform: it.platform,
            run: it.run,
        }
    }
}

impl TryFrom<Claim> for Identity {
    type Error = NotAName;

    fn try_from(claim: Claim) -> Result<Self, NotAName> {
        claim.identity()
    }
}

/// The owner of a resource. Every resource that a driver makes bears all of it, as labels,
/// tags or arguments, so that it can be found when the state is lost.
///
/// Read from a file or a message it is checked as [`Claim::identity`](crate::names::Claim::identity)
/// does: a name in it never leads out of a directory that it is joined to.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(try_from = "crate::names::Claim")]
pub struct Identity {
    /// Stable name of the project: a hash of its directory and workstation.
    pub project: String,
    /// Name of the cluster (`web-centos-7`), none for a plain instance.
    pub cluster: Option<String>,
    /// Name of the instance (`web1-centos-7`).
    pub instance: String,
    /// The suite of the instance (`web1`).
    pub suite: String,
    /// The platform of the instance (`centos-7`).
    pub platform: String,
    /// Id of the run that made it, unique in the world.
    pub run: String,
}

impl Identity {
    /// An instance outside of clusters, for tests in which the names do not matter.
    pub fn for_tests() -> Self {
        Self {
            project: "p".into(),
            cluster: None,
            instance: "i".into(),
            suite: "s".into(),
            platform: "p".into(),
            run: "r".into(),
        }
    }

    /// Name under which resources that all members share are known: cluster or instance.
    pub fn group(&self) -> &str {
        self.cluster.as_deref().unwrap_or(&self.instance)
    }

    /// Whether it consists of names that this program gives; those of a machine's labels may not.
    pub fn is_valid(&self) -> bool {
        crate::names::Claim::from(self.clone()).identity().is_ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WICKED: [&str; 12] = [
        "",
        ".",
        "..",
        "../up",
        "/etc",
        "a/../../b",
        "a\\..\\b",
        "a\nb",
        "a\0b",
        "\u{1b}[2J",
        "x\u{202e}y",
        ".hidden",
    ];

    #[test]
    fn wicked_names_are_none() {
        for name in WICKED {
            assert!(check_instance_name(name).is_err(), "{name:?}");
            assert!(RunId::parse(name).is_err(), "{name:?}");
            assert!(serde_json::from_value::<RunId>(name.into()).is_err());
        }
        assert!(check_instance_name(&"x".repeat(LONGEST + 1)).is_err());
        assert!(is_part("a/../../b").is_err());
    }

    #[test]
    fn the_names_of_this_program_are_names() {
        for name in [
            "web1-centos-7",
            "größe-host",
            "a b",
            "x".repeat(LONGEST).as_str(),
        ] {
            assert_eq!(check_instance_name(name), Ok(()));
        }
        assert!(is_part("apps/web_1.2").is_ok());
        assert!(RunId::parse("0193b0b2-5d5e-4a1c-9f0a-3f2d6a7b8c9d").is_ok());
        assert!(is_id("d74981efa70a0c88").is_ok());
    }

    #[test]
    fn one_wicked_label_makes_the_claim_worthless() {
        let claim = || Claim {
            project: "p1".into(),
            cluster: Some("web-host".into()),
            instance: "web1-host".into(),
            suite: "web1".into(),
            platform: "host".into(),
            run: "r1".into(),
        };
        assert_eq!(
            claim().identity().unwrap().cluster.as_deref(),
            Some("web-host")
        );
        for at in 0..6 {
            let mut claim = claim();
            let wicked = || "../../../etc".to_owned();
            match at {
                0 => claim.project = wicked(),
                1 => claim.cluster = Some(wicked()),
                2 => claim.instance = wicked(),
                3 => claim.suite = wicked(),
                4 => claim.platform = wicked(),
                _ => claim.run = wicked(),
            }
            assert!(claim.identity().is_err(), "field {at}");
        }
    }

    #[test]
    fn an_error_shows_no_control_character_and_no_long_name() {
        let long = format!("\u{1b}[2J{}", "x".repeat(1000));
        let error = check_instance_name(&long).unwrap_err().to_string();
        assert!(
            error.len() < 200 && !error.chars().any(is_harmful),
            "{error}"
        );
    }
}
