//! Names of instances, and which platforms a filter lets through.

use super::pattern::Pattern;
use crate::config::{Node, Problem, Problems, Sources, Span};

/// Name of an instance or cluster: `_`, `,` and `/` become `-`, dots vanish (instance.rb,
/// `name_for`).
pub fn joined(suite: &str, platform: &str) -> String {
    format!("{suite}-{platform}")
        .replace(['_', ',', '/'], "-")
        .replace('.', "")
}

/// `includes` and `excludes`: names, or regular expressions between slashes (platform_filter.rb).
#[derive(Clone, Debug, Default)]
pub struct Filter {
    includes: Vec<Pattern>,
    excludes: Vec<Pattern>,
}

/// An entry of a filter that cannot be used.
#[derive(Debug)]
pub struct BadPattern {
    /// What is wrong with it.
    pub message: String,
    pub at: crate::config::Span,
}

impl Filter {
    /// The filter of a map that may have `includes` and `excludes`.
    pub fn of(node: &Node) -> Result<Self, BadPattern> {
        let patterns = |key: &str| -> Result<Vec<Pattern>, BadPattern> {
            let entries = node.get(key).map(Node::one_or_many).unwrap_or_default();
            entries.iter().map(|entry| pattern(key, entry)).collect()
        };
        Ok(Self {
            includes: patterns("includes")?,
            excludes: patterns("excludes")?,
        })
    }

    /// The filter of these entries; an error names the one that is no regular expression.
    pub fn new(includes: &[String], excludes: &[String]) -> Result<Self, String> {
        let patterns = |entries: &[String]| {
            let parse = |entry: &String| {
                Pattern::parse(entry)
                    .map_err(|error| format!("`{entry}` is not a regular expression: {error}"))
            };
            entries.iter().map(parse).collect::<Result<Vec<_>, _>>()
        };
        Ok(Self {
            includes: patterns(includes)?,
            excludes: patterns(excludes)?,
        })
    }

    /// Whether the platform passes; `includes` beats `excludes`.
    pub(crate) fn lets(&self, platform: &str) -> bool {
        let any = |patterns: &[Pattern]| patterns.iter().any(|pattern| pattern.matches(platform));
        match (self.includes.is_empty(), self.excludes.is_empty()) {
            (false, _) => any(&self.includes),
            (true, false) => !any(&self.excludes),
            (true, true) => true,
        }
    }
}

/// The filter of a suite, multisuite or step; none where it cannot be used, which is reported.
pub(super) fn filter(node: &Node, sources: &Sources, problems: &mut Problems) -> Option<Filter> {
    match Filter::of(node) {
        Ok(filter) => Some(filter),
        Err(bad) => {
            problems.push(
                Problem::error(bad.message)
                    .at(sources, bad.at, "here")
                    .help("Write the platform's name, or a regular expression between slashes."),
            );
            None
        }
    }
}

/// Where the name of a suite, platform or multisuite is written.
pub(super) fn name_span(node: &Node) -> Span {
    node.get("name").map_or(node.span, |name| name.span)
}

/// The entries of `includes` and `excludes` of a map that name none of `platforms`: the key, the
/// text and its place.
pub fn strangers<'a>(node: &'a Node, platforms: &[&str]) -> Vec<(&'static str, &'a str, Span)> {
    let entries = ["includes", "excludes"].into_iter().flat_map(|key| {
        let entries = node.get(key).map(Node::one_or_many);
        let entries = entries.unwrap_or_default().iter();
        entries.map(move |entry| (key, entry))
    });
    let strange = entries.filter_map(|(key, entry)| {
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
    let is_excluded = |name: &str| filter.excludes.iter().any(|pattern| pattern.matches(name));
    let platform = platforms
        .iter()
        .find(|name| is_excluded(name) && filter.lets(name))?;
    let problem = Problem::advice("`excludes` has no effect beside `includes`")
        .at(sources, span, format!("{platform} is still included"))
        .help("Remove `excludes`, and let `includes` name only the platforms that you want.");
    Some(problem)
}

fn pattern(key: &str, node: &Node) -> Result<Pattern, BadPattern> {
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
