//! `includes` and `excludes`: the platforms, and the combinations of them, on which something runs.

use super::model::platform_choice::PlatformChoice;
use super::pattern::Pattern;
use crate::config::{Node, Problem, Problems, Sources, Span};
use crate::matrix::steps::names::plain;

const KEYS: [&str; 2] = ["includes", "excludes"];

/// The entries are names, regular expressions between slashes (platform_filter.rb), or maps such as
/// `{server: centos-7}`.
#[derive(Clone, Debug, Default)]
pub struct Filter {
    pub(super) includes: Entries,
    pub(super) excludes: Entries,
    /// Where it is written. `None` if there is no filter.
    pub(super) span: Option<Span>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Entries {
    platforms: Vec<Pattern>,
    /// The maps. One matches if all its conditions hold.
    pub combinations: Vec<Vec<Condition>>,
}

/// A key of a multisuite's `platforms` has one of these platforms.
#[derive(Clone, Debug)]
pub(super) struct Condition {
    pub key: String,
    pub span: Span,
    platforms: Vec<Pattern>,
}

/// An entry of a filter that cannot be used.
#[derive(Debug)]
pub struct BadPattern {
    /// What is wrong with it.
    pub message: String,
    pub at: Span,
}

impl BadPattern {
    pub(super) fn into_problem(self, sources: &Sources) -> Problem {
        Problem::error(self.message)
            .at(sources, self.at, "here")
            .help("Write the platform's name, or a regular expression between slashes.")
    }
}

impl Condition {
    pub fn allows(&self, platform: &str) -> bool {
        matches_any(&self.platforms, platform)
    }

    fn holds(&self, choices: &[PlatformChoice]) -> bool {
        let mut choices = choices.iter();
        choices.any(|choice| choice.key == self.key && self.allows(&choice.platform))
    }
}

impl Entries {
    fn read(node: &Node, key: &str, takes_maps: bool) -> Result<Self, BadPattern> {
        let mut entries = Self::default();
        for entry in node.get(key).map(Node::one_or_many).unwrap_or_default() {
            let Some(map) = entry.as_map().filter(|_| takes_maps) else {
                entries.platforms.push(read_pattern(key, entry)?);
                continue;
            };
            if map.is_empty()
                || map
                    .values()
                    .any(|value| value.node.as_list().is_some_and(<[_]>::is_empty))
            {
                return Err(BadPattern {
                    message: format!("this entry of `{key}` names no platform"),
                    at: entry.span,
                });
            }
            let mut conditions = Vec::new();
            for (name, value) in map {
                let platforms = value.node.one_or_many().iter();
                let platforms = platforms.map(|platform| read_pattern(key, platform));
                conditions.push(Condition {
                    key: plain(name).to_owned(),
                    span: value.key,
                    platforms: platforms.collect::<Result<_, _>>()?,
                });
            }
            entries.combinations.push(conditions);
        }
        Ok(entries)
    }

    fn describes(&self, choices: &[PlatformChoice]) -> bool {
        let mut combinations = self.combinations.iter();
        combinations.any(|conditions| conditions.iter().all(|condition| condition.holds(choices)))
    }
}

impl Filter {
    /// The filter of a multisuite, a block or a step.
    pub fn of(node: &Node) -> Result<Self, BadPattern> {
        Self::read(node, true)
    }

    /// The filter of a suite, which knows no combinations.
    pub fn of_suite(node: &Node) -> Result<Self, BadPattern> {
        Self::read(node, false)
    }

    fn read(node: &Node, takes_maps: bool) -> Result<Self, BadPattern> {
        let entry = KEYS.iter().find_map(|key| node.as_map()?.get(*key));
        Ok(Self {
            includes: Entries::read(node, "includes", takes_maps)?,
            excludes: Entries::read(node, "excludes", takes_maps)?,
            span: entry.map(|entry| entry.key),
        })
    }

    /// The filter of these entries; an error names the one that is no regular expression.
    pub fn new(includes: &[String], excludes: &[String]) -> Result<Self, String> {
        let entries = |texts: &[String]| -> Result<Entries, String> {
            let parse = |entry: &String| {
                Pattern::parse(entry)
                    .map_err(|error| format!("`{entry}` is not a regular expression: {error}"))
            };
            Ok(Entries {
                platforms: texts.iter().map(parse).collect::<Result<_, _>>()?,
                combinations: Vec::new(),
            })
        };
        Ok(Self {
            includes: entries(includes)?,
            excludes: entries(excludes)?,
            span: None,
        })
    }

    /// Whether the platform passes; `includes` beats `excludes`.
    pub(crate) fn lets(&self, platform: &str) -> bool {
        if self.includes.platforms.is_empty() {
            !matches_any(&self.excludes.platforms, platform)
        } else {
            matches_any(&self.includes.platforms, platform)
        }
    }

    /// Whether the maps let a cluster with these `choices` pass.
    pub(super) fn lets_combination(&self, choices: &[PlatformChoice]) -> bool {
        (self.includes.combinations.is_empty() || self.includes.describes(choices))
            && !self.excludes.describes(choices)
    }

    pub(super) fn conditions(&self) -> impl Iterator<Item = &Condition> {
        let combinations = self.includes.combinations.iter();
        combinations.chain(&self.excludes.combinations).flatten()
    }
}

fn matches_any(patterns: &[Pattern], platform: &str) -> bool {
    patterns.iter().any(|pattern| pattern.matches(platform))
}

/// The filter of a multisuite or step; none where it cannot be used, which is reported.
pub(super) fn filter(node: &Node, sources: &Sources, problems: &mut Problems) -> Option<Filter> {
    Filter::of(node)
        .map_err(|bad| problems.push(bad.into_problem(sources)))
        .ok()
}

/// The entries of `includes` and `excludes` of a map that name none of `platforms`: the key, the
/// text and its place.
pub fn strangers<'a>(node: &'a Node, platforms: &[&str]) -> Vec<(&'static str, &'a str, Span)> {
    let mut entries = Vec::new();
    for key in KEYS {
        for entry in node.get(key).map(Node::one_or_many).unwrap_or_default() {
            let values = entry.as_map().into_iter().flat_map(|map| map.values());
            let inner = values.flat_map(|value| value.node.one_or_many());
            entries.extend(inner.chain([entry]).map(|name| (key, name)));
        }
    }
    let strange = entries.into_iter().filter_map(|(key, entry)| {
        let text = entry.as_str()?;
        let pattern = Pattern::parse(text).ok()?;
        let any = platforms.iter().any(|platform| pattern.matches(platform));
        (!any).then_some((key, text, entry.span))
    });
    strange.collect()
}

/// Reports a platform that `excludes` names in vain, because `includes` names it too.
pub(crate) fn find_overruled_exclusion(
    node: &Node,
    platforms: &[&str],
    sources: &Sources,
) -> Option<Problem> {
    let span = node.get("excludes")?.span;
    let filter = Filter::of(node).ok()?;
    let platform = platforms
        .iter()
        .find(|name| matches_any(&filter.excludes.platforms, name) && filter.lets(name))?;
    let problem = Problem::advice("`excludes` has no effect beside `includes`")
        .at(sources, span, format!("{platform} is still included"))
        .help("Remove `excludes`, and let `includes` name only the platforms that you want.");
    Some(problem)
}

/// Reads one name or regular expression in the value of `key`.
pub(super) fn read_pattern(key: &str, node: &Node) -> Result<Pattern, BadPattern> {
    let bad = |message: String| BadPattern {
        message,
        at: node.span,
    };
    let Some(text) = node.as_str() else {
        return Err(bad(format!(
            "`{key}` holds names of platforms, and not {}",
            node.described()
        )));
    };
    Pattern::parse(text)
        .map_err(|error| bad(format!("`{text}` is not a regular expression: {error}")))
}
