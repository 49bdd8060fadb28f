//! Decides which clusters each multisuite has: one for each platform, or one for each combination
//! that its key `platforms` gives.

use std::collections::HashMap;
use std::sync::Arc;

use indexmap::IndexSet;

use super::pairs::{Overflow, Rule, Space, cover_pairs};
use crate::config::file_keys::MULTISUITE;
use crate::config::{Entry, Map, Node, Problem, Problems, Sources, Span};
use crate::matrix::filter::{Condition, Filter, read_pattern};
use crate::matrix::model::platform_choice::PlatformChoice;
use crate::matrix::placement::{Layout, Placement, PlatformSource};
use crate::matrix::steps::Suites;
use crate::matrix::steps::names::{is_pattern, plain};
use crate::matrix::values::fields::Fields;

pub(super) const KEY: &str = "platforms";
pub(super) const COMBINATIONS_KEY: &str = "combinations";
const EXAMPLE: &str = "`platforms: {server: [centos-7, debian-12], client: all}`";

/// Clusters of all multisuites with `platforms` together.
const MAX_COMBINATIONS: usize = 10_000;
const MAX_KEYS: usize = 20;

/// The clusters of one multisuite.
#[derive(Clone, Default)]
pub(in crate::matrix) struct Placements {
    /// The keys of its `platforms`, which it may have inherited.
    pub keys: Vec<String>,
    pub list: Vec<Arc<Placement>>,
}

/// A key of `platforms`.
struct Axis<'a> {
    key: &'a str,
    platforms: IndexSet<&'a str>,
}

pub(super) struct Placer<'a> {
    suites: &'a Suites<'a>,
    platforms: &'a [&'a str],
    sources: &'a Sources,
    singles: Placements,
    /// How many more combinations the limit allows.
    room: usize,
}

impl<'a> Placer<'a> {
    pub fn new(suites: &'a Suites<'a>, platforms: &'a [&'a str], sources: &'a Sources) -> Self {
        let singles = platforms.iter().map(|name| Placement::single(name));
        Self {
            suites,
            platforms,
            sources,
            singles: Placements {
                keys: Vec::new(),
                list: singles.map(Arc::new).collect(),
            },
            room: MAX_COMBINATIONS,
        }
    }

    /// The placements of the multisuite `node`. If it extends another, `inherited` has those of that one.
    pub fn place(
        &mut self,
        node: &Node,
        inherited: Option<&Placements>,
        problems: &mut Problems,
    ) -> Result<Placements, Problem> {
        let Some(map) = node.as_map() else {
            return Ok(Placements::default());
        };
        // The reader of the multisuite reports a wrong filter.
        let filter = Filter::of(node).unwrap_or_default();
        let mut fields = Fields::new(map, MULTISUITE, self.sources, problems);
        let entry = map.get(KEY).filter(|entry| !entry.node.is_null());
        let wants_pairs = fields.one_of(COMBINATIONS_KEY, &["all", "pairs"]) == Some("pairs");
        let mut placements = match (entry, inherited) {
            (Some(entry), None) => self.combine(entry, &filter, wants_pairs)?,
            (Some(entry), Some(_)) => {
                let message = "a multisuite with `extends` cannot have its own `platforms`";
                return Err(self.error(message, entry.key).help(
                    "It has the clusters of the one that it extends, so write `platforms` there. \
                     `includes` and `excludes` choose among them.",
                ));
            }
            (None, _) => {
                let help = "Write it in the multisuite that has `platforms`.";
                fields.report_idle(COMBINATIONS_KEY, "without `platforms`", help);
                inherited.unwrap_or(&self.singles).clone()
            }
        };
        placements
            .list
            .retain(|placement| placement.passes(&filter));
        if !placements.keys.is_empty() {
            let room = self.room.checked_sub(placements.list.len());
            self.room = room.ok_or_else(|| self.too_many(node.span, None))?;
        }
        Ok(placements)
    }

    fn combine(
        &self,
        entry: &Entry,
        filter: &Filter,
        wants_pairs: bool,
    ) -> Result<Placements, Problem> {
        let mut layout = Layout::default();
        let mut axes = Vec::new();
        for (index, (key, value)) in self.read_keys(entry)?.iter().enumerate() {
            let suites = self.claim_suites(key, value.key, &layout.sources)?;
            let mut platforms = self.read_platforms(key, value, &suites)?;
            platforms.retain(|platform| filter.lets(platform));
            let key = plain(key);
            axes.push(Axis { key, platforms });
            let suites: Vec<String> = suites.into_iter().map(str::to_owned).collect();
            for suite in &suites {
                layout
                    .sources
                    .insert(suite.clone(), PlatformSource::Key(index));
            }
            layout.suites_by_key.push(suites);
        }
        for suite in &self.suites.names {
            let mut own = self.suites.platforms_of(suite);
            let first = own.find(|platform| filter.lets(platform));
            // If the suite becomes a member without one, the error names a platform of the multisuite.
            let platform = first.or_else(|| axes[0].platforms.first().copied());
            let source = PlatformSource::Fixed(platform.unwrap_or_default().to_owned());
            layout.sources.entry((*suite).to_owned()).or_insert(source);
        }
        let rows = if wants_pairs && axes.len() > 1 {
            self.choose_pairs(&axes, filter, entry.key)?
        } else {
            self.list_all(&axes, entry.key)?
        };
        let layout = Arc::new(layout);
        let place = |row: Vec<usize>| {
            let choices = axes.iter().zip(row).map(|(axis, value)| PlatformChoice {
                key: axis.key.to_owned(),
                platform: axis.platforms[value].to_owned(),
            });
            Arc::new(Placement::combined(choices.collect(), layout.clone()))
        };
        Ok(Placements {
            keys: axes.iter().map(|axis| axis.key.to_owned()).collect(),
            list: rows.into_iter().map(place).collect(),
        })
    }

    fn read_keys<'n>(&self, entry: &'n Entry) -> Result<&'n Map, Problem> {
        let Some(keys) = entry.node.as_map().filter(|keys| !keys.is_empty()) else {
            let message =
                "`platforms` of a multisuite must be a map from suites or roles to platforms";
            return Err(self.error(message, entry.key).help(format!(
                "Write {EXAMPLE}. For clusters whose members share one platform, write `includes: [debian-12]`."
            )));
        };
        if keys.len() > MAX_KEYS {
            let message = format!(
                "`platforms` has {} keys, and the limit is {MAX_KEYS}",
                keys.len()
            );
            let help = "Give suites that can share a platform one role, and name that.";
            return Err(self.error(message, entry.key).help(help));
        }
        let mut instances = self.suites.distinct.iter();
        if instances.any(|instance| instance.is_compose_service()) {
            let message = "`platforms` cannot choose for Compose services, which share one project";
            let help =
                "Give each combination a platform with its own `compose`, at the top of the file.";
            return Err(self.error(message, entry.key).help(help));
        }
        Ok(keys)
    }

    /// The suites that `key` means, and that no earlier key has.
    fn claim_suites(
        &self,
        key: &str,
        span: Span,
        taken: &HashMap<String, PlatformSource>,
    ) -> Result<Vec<&'a str>, Problem> {
        let mut suites = self.suites.meant(key);
        if suites.is_empty() {
            let roles = self
                .suites
                .distinct
                .iter()
                .flat_map(|instance| &instance.roles);
            let mut known: IndexSet<&str> = self.suites.names.iter().copied().collect();
            known.extend(roles.map(String::as_str));
            let message = format!("`{key}` in `platforms` is neither a suite nor a role");
            return Err(self.error(message, span).suggest(plain(key), known));
        }
        suites.retain(|suite| !taken.contains_key(*suite));
        if suites.is_empty() {
            let message = format!("earlier keys of `platforms` have all suites of `{key}`");
            let help =
                "The first key that matches a suite decides. Put this one first, or remove it.";
            return Err(self.error(message, span).help(help));
        }
        Ok(suites)
    }

    /// `all` and regular expressions mean only platforms on which one of `suites` runs.
    fn read_platforms(
        &self,
        key: &str,
        value: &Entry,
        suites: &[&'a str],
    ) -> Result<IndexSet<&'a str>, Problem> {
        let mut platforms = IndexSet::new();
        if value.node.is_null() || value.node.one_or_many().is_empty() {
            let message = format!("`{key}` in `platforms` has no platform");
            return Err(self
                .error(message, value.key)
                .help(format!("Write {EXAMPLE}.")));
        }
        for node in value.node.one_or_many() {
            let pattern = read_pattern(KEY, node).map_err(|bad| bad.into_problem(self.sources))?;
            let text = node.as_str().unwrap_or_default();
            let is_all = text == "all" && !self.platforms.contains(&text);
            let mut matching = self.platforms.to_vec();
            matching.retain(|platform| is_all || pattern.matches(platform));
            if matching.is_empty() {
                let message = format!("`{text}` in `platforms` names no platform");
                let problem = self.error(message, node.span);
                return Err(if is_pattern(text) && !text.starts_with('/') {
                    problem.help("Write `all`, or a regular expression such as `/^debian/`.")
                } else {
                    problem.suggest(text, self.platforms.iter().copied())
                });
            }
            matching.retain(|platform| {
                let mut suites = suites.iter();
                suites.any(|suite| self.suites.instance(suite, platform).is_some())
            });
            if matching.is_empty() {
                let message = format!("`{key}` does not run on `{text}`");
                let help = "Remove the platform here, or change the `includes` or `excludes` of the suite.";
                return Err(self.error(message, node.span).help(help));
            }
            platforms.extend(matching);
        }
        Ok(platforms)
    }

    fn list_all(&self, axes: &[Axis<'_>], span: Span) -> Result<Vec<Vec<usize>>, Problem> {
        let sizes = || axes.iter().map(|axis| axis.platforms.len());
        let product = sizes().try_fold(1, usize::checked_mul);
        if product.is_none_or(|product| product > self.room) {
            return Err(self.too_many(span, product).help(
                "Add `combinations: pairs` to the multisuite, which needs far fewer clusters, or list fewer platforms.",
            ));
        }
        let mut rows = vec![Vec::new()];
        for size in sizes() {
            let extend =
                |row: Vec<usize>| (0..size).map(move |value| [&row[..], &[value]].concat());
            rows = rows.into_iter().flat_map(extend).collect();
        }
        Ok(rows)
    }

    fn choose_pairs(
        &self,
        axes: &[Axis<'_>],
        filter: &Filter,
        span: Span,
    ) -> Result<Vec<Vec<usize>>, Problem> {
        if axes.iter().any(|axis| axis.platforms.is_empty()) {
            return Ok(Vec::new());
        }
        cover_pairs(&describe_space(axes, filter), self.room).map_err(|overflow| match overflow {
            Overflow::Rows => self.too_many(span, None),
            Overflow::DeadEnds => self
                .error(
                    "the search for pairs of platforms has reached its limit",
                    span,
                )
                .help("Too few combinations pass `includes` and `excludes`. Simplify them."),
        })
    }

    fn too_many(&self, span: Span, count: Option<usize>) -> Problem {
        let count = count.map_or_else(|| "too many".to_owned(), |count| count.to_string());
        let message = format!(
            "`platforms` gives {count} combinations, and the limit is {MAX_COMBINATIONS} for the whole file"
        );
        self.error(message, span)
            .help("List fewer platforms, or split the configuration into several files.")
    }

    fn error(&self, message: impl Into<String>, span: Span) -> Problem {
        Problem::error(message).at(self.sources, span, "here")
    }
}

/// Translates the maps of `filter` into indexes.
fn describe_space(axes: &[Axis<'_>], filter: &Filter) -> Space {
    // A map with an unknown key matches nothing.
    let translate = |conditions: &Vec<Condition>| -> Option<Rule> {
        let parts = conditions.iter().map(|condition| {
            let key = axes.iter().position(|axis| axis.key == condition.key)?;
            let platforms = axes[key].platforms.iter();
            Some((
                key,
                platforms
                    .map(|platform| condition.allows(platform))
                    .collect(),
            ))
        });
        parts.collect()
    };
    let (included, excluded) = (&filter.includes.combinations, &filter.excludes.combinations);
    Space {
        sizes: axes.iter().map(|axis| axis.platforms.len()).collect(),
        required: (!included.is_empty()).then(|| included.iter().filter_map(translate).collect()),
        forbidden: excluded.iter().filter_map(translate).collect(),
    }
}
