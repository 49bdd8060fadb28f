//! Counts the steps that multisuites will have, before any of them is read.
//!
//! A step is stored for each of its members on each platform, so a few lines can describe more than
//! fits into memory. Mistakes are ignored here, because the reader reports them.

use std::collections::{HashMap, HashSet};

use super::platforms::Placements;
use crate::config::key::BLOCK_KEYS;
use crate::config::{Node, Problem, Sources};
use crate::matrix::Instance;
use crate::matrix::filter::Filter;
use crate::matrix::names::name_span;
use crate::matrix::size::estimate_bytes;
use crate::matrix::steps::Suites;
use crate::matrix::steps::form::{Form, Syntax};
use crate::matrix::steps::names::{is_pattern, meant};

/// Steps of all clusters together. So many take about 1.5 GB.
const MAX_STEPS: usize = 1_500_000;
/// A step counts once more for so many bytes of its keys and values, as [`estimate_bytes`] counts them.
const BYTES_PER_STEP: u64 = 500;

/// Fails if the clusters of `multisuites` would have too many steps. `order` has the position of
/// each multisuite and of its parent, parents first.
pub(super) fn check_multisuites(
    multisuites: &[Node],
    order: &[(usize, Option<usize>)],
    suites: &Suites<'_>,
    placements: &HashMap<usize, Placements>,
    sources: &Sources,
) -> Result<(), Problem> {
    let mut everyone = Members::new(suites.distinct.clone());
    let mut earlier: HashMap<usize, Counted<'_>> = HashMap::new();
    let mut total = 0_usize;
    for (position, parent) in order {
        let node = &multisuites[*position];
        let parent = parent.and_then(|parent| earlier.get(&parent));
        let shapes = node.get("steps").map(Shape::of_list).unwrap_or_default();
        let mut counted = Counted {
            suites: estimate_members(node, &shapes, parent, suites),
            steps: HashMap::new(),
        };
        let first = placements[position].list.first();
        for chosen in first
            .into_iter()
            .flat_map(|placement| placement.suites_by_key())
        {
            counted.suites.extend(chosen.iter().map(String::as_str));
        }
        // A step is first read for all suites that it can mean, members or not.
        let read = count_all(&shapes, None, &mut everyone);
        let mut built = 0_usize;
        for placement in &placements[position].list {
            let platform = placement.name.as_str();
            let Some(inherited) = parent.map_or(Some(&0), |parent| parent.steps.get(platform))
            else {
                continue;
            };
            let members = counted.suites.iter();
            let members =
                members.filter_map(|suite| suites.instance(suite, placement.platform_of(suite)?));
            // In a combination, all filters are assumed to pass.
            let own = count_all(
                &shapes,
                placement.single_platform(),
                &mut Members::new(members.collect()),
            );
            let steps = own.saturating_add(*inherited);
            built = built.saturating_add(steps);
            if total.saturating_add(built) > MAX_STEPS {
                break;
            }
            counted.steps.insert(platform, steps);
        }
        total = total.saturating_add(built.max(read));
        if total > MAX_STEPS {
            let label = "the limit is passed at this multisuite";
            return Err(too_many_steps().at(sources, name_span(node), label));
        }
        earlier.insert(*position, counted);
    }
    Ok(())
}

/// Fails if one item of `steps` would be too many steps by itself.
pub(in crate::matrix) fn check_step(node: &Node, suites: &Suites<'_>) -> Result<(), Problem> {
    let mut members = Members::new(suites.distinct.clone());
    if Shape::of(node).count(None, &mut members) > MAX_STEPS {
        return Err(too_many_steps());
    }
    Ok(())
}

fn too_many_steps() -> Problem {
    Problem::error(format!(
        "the clusters have more than {MAX_STEPS} steps, which is the limit"
    ))
    .help(
        "A step counts once for each of its members on each platform or combination, and as several if it has \
         many or long settings. Use `repeat` for steps that recur, or split the configuration into several files.",
    )
}

/// The suites and step counts that a multisuite passes on to those that extend it.
struct Counted<'a> {
    suites: HashSet<&'a str>,
    /// By platform.
    steps: HashMap<&'a str, usize>,
}

/// The suites that may become members of `multisuite`. Which of them do is decided after reading.
fn estimate_members<'a>(
    multisuite: &Node,
    shapes: &[Shape<'_>],
    parent: Option<&Counted<'a>>,
    suites: &Suites<'a>,
) -> HashSet<&'a str> {
    let mut names = HashSet::new();
    for shape in shapes {
        shape.collect_names(&mut names);
    }
    names.remove("all");
    let listed = multisuite.get("suites").map(names_in).unwrap_or_default();
    let names_a_suite = names.iter().any(|name| suites.is_suite(name));
    if !names_a_suite && listed.is_empty() && parent.is_none() {
        return suites.names.iter().copied().collect();
    }
    let mut members = parent
        .map(|parent| parent.suites.clone())
        .unwrap_or_default();
    for name in names.into_iter().chain(listed) {
        members.extend(suites.meant(name));
    }
    let services = suites.distinct.iter();
    let services = services.filter(|instance| instance.is_compose_service());
    members.extend(services.map(|instance| instance.suite.as_str()));
    members
}

/// Counts the members that a name means.
struct Members<'a> {
    instances: Vec<&'a Instance>,
    counts: HashMap<String, usize>,
}

impl<'a> Members<'a> {
    fn new(instances: Vec<&'a Instance>) -> Self {
        let suites = instances.iter().map(|member| (member.suite.clone(), 1));
        Self {
            counts: suites.collect(),
            instances,
        }
    }

    fn count(&mut self, name: &str) -> usize {
        if let Some(count) = self.counts.get(name) {
            return *count;
        }
        let count = match meant(name, &self.instances).len() {
            // `rolling` puts one member in the place of `{{member.suite}}`.
            0 if name.contains(['{', '}']) || name == "member.suite" => 0,
            0 if is_pattern(name) && !name.contains(':') => 0,
            // Such as `rest` and `any:web`, for which the run chooses among all.
            0 => self.instances.len(),
            count => count,
        };
        self.counts.insert(name.to_owned(), count);
        count
    }
}

/// A step or block, reduced to what decides its size.
#[derive(Default)]
struct Shape<'a> {
    filter: Filter,
    /// It is stored for each member that these mean, with its children.
    names: Vec<&'a str>,
    /// The number of steps that each copy counts as, without its children.
    weight: usize,
    children: Vec<Self>,
}

impl<'a> Shape<'a> {
    fn of_list(node: &'a Node) -> Vec<Self> {
        node.one_or_many().iter().map(Self::of).collect()
    }

    fn of(node: &'a Node) -> Self {
        let form = node.as_map().and_then(Form::of_map);
        let mut shape = match form.filter(|_| node.get("step").is_none()) {
            None => Self::of_line(node),
            Some(form) => Self::of_map(node, form),
        };
        shape.filter = Filter::of(node).unwrap_or_default();
        shape
    }

    fn of_line(node: &'a Node) -> Self {
        let line = node.get("step").unwrap_or(node).as_str();
        let line = line.unwrap_or_default().trim();
        let (word, operand) = line.split_once(char::is_whitespace).unwrap_or((line, ""));
        let has_members = Form::named(word).is_none_or(|form| form.syntax != Syntax::Text);
        Self {
            names: split_names(if has_members { operand } else { "" }).collect(),
            weight: weigh(node),
            ..Self::default()
        }
    }

    fn of_map(node: &'a Node, form: &Form) -> Self {
        let inner = node.get(form.word).unwrap_or(node);
        if !form.is_block() {
            let default = if form.sets_faults {
                vec!["all"]
            } else {
                Vec::new()
            };
            return Self {
                names: inner.get("members").map_or(default, names_in),
                weight: weigh(node),
                ..Self::default()
            };
        }
        if form.word != "rolling" {
            let keys: HashSet<&str> = [form.word, "steps"].into();
            let lists = keys.into_iter().filter_map(|key| node.get(key));
            return Self {
                weight: 1,
                children: lists.flat_map(Self::of_list).collect(),
                ..Self::default()
            };
        }
        let mut turn = Self::of_line(inner);
        turn.names
            .extend(inner.get("over").into_iter().flat_map(names_in));
        // The turn, its wait, and its block of `back`.
        turn.weight += 3;
        let lists = BLOCK_KEYS.iter().filter_map(|key| inner.get(key));
        turn.children = lists.flat_map(Self::of_list).collect();
        turn
    }

    fn collect_names(&self, names: &mut HashSet<&'a str>) {
        names.extend(&self.names);
        for child in &self.children {
            child.collect_names(names);
        }
    }

    fn count(&self, platform: Option<&str>, members: &mut Members<'_>) -> usize {
        if platform.is_some_and(|platform| !self.filter.lets(platform)) {
            return 0;
        }
        let copies: usize = self.names.iter().map(|name| members.count(name)).sum();
        count_all(&self.children, platform, members)
            .saturating_add(self.weight)
            .saturating_mul(copies.min(members.instances.len()).max(1))
    }
}

fn count_all(shapes: &[Shape<'_>], platform: Option<&str>, members: &mut Members<'_>) -> usize {
    let counts = shapes.iter().map(|shape| shape.count(platform, members));
    counts.fold(0, usize::saturating_add)
}

fn weigh(node: &Node) -> usize {
    usize::try_from(1 + estimate_bytes(node, 0) / BYTES_PER_STEP).unwrap_or(usize::MAX)
}

fn names_in(node: &Node) -> Vec<&str> {
    let texts = node.one_or_many().iter().filter_map(Node::as_str);
    texts.flat_map(split_names).collect()
}

fn split_names(text: &str) -> impl Iterator<Item = &str> {
    let names = text.split(|letter: char| letter.is_whitespace() || ",|>".contains(letter));
    names.filter(|name| !name.is_empty())
}

#[cfg(test)]
mod tests {
    use crate::matrix::tests::load;
    use crate::matrix::{Matrix, NoPlugins};

    /// Builds `multisuites` with `db` and 100 suites `web`, on 100 platforms.
    fn is_refused(multisuites: &str) -> bool {
        let platforms: Vec<_> = (0..100)
            .map(|number| format!("{{name: p{number}}}"))
            .collect();
        let text = format!(
            "platforms: [{}]\nsuites: [{{name: db}}, {{name: web, count: 100}}]\nmultisuites: [{multisuites}]\n",
            platforms.join(", ")
        );
        let Err(error) = Matrix::build(&load(&text).unwrap(), &NoPlugins) else {
            return false;
        };
        assert_eq!(
            error.problems[0].message,
            "the clusters have more than 1500000 steps, which is the limit"
        );
        true
    }

    fn multisuite(steps: &str) -> String {
        format!("{{name: app, steps: [{steps}]}}")
    }

    #[test]
    fn step_counts_for_each_member_on_each_platform() {
        for step in [
            "converge web",
            "converge web*",
            "verify all",
            "verify any:web",
            "{step: kill web, for: 1s}",
            "{paced: [{concurrent: [verify web]}]}",
            "{during: verify web, steps: sleep 1s}",
            "{rolling: converge web}",
            "{chaos: {faults: [kill], for: 1m}}",
        ] {
            let steps = format!("create web, {}", format!("{step}, ").repeat(150));
            assert!(is_refused(&multisuite(&steps)), "{step}");
        }
    }

    #[test]
    fn nested_rolling_multiplies() {
        let inner = "{rolling: {over: web, steps: [verify web]}}";
        let outer = format!("{{rolling: {{over: web, steps: [{inner}]}}}}");
        assert!(is_refused(&multisuite(&outer)));
    }

    #[test]
    fn long_settings_count_as_more_steps() {
        let step = format!("{{step: exec web, command: {}}}", "x".repeat(200_000));
        assert!(is_refused(&multisuite(&step)));
    }

    #[test]
    fn inherited_steps_count_again() {
        let parent = multisuite(&"converge web, ".repeat(80));
        let child = "{name: more, extends: app, steps: [verify db]}";
        assert!(is_refused(&format!("{parent}, {child}")));
    }

    #[test]
    fn other_suites_and_excluded_platforms_do_not_count() {
        let of_members = format!("converge db, {}", "verify all, ".repeat(200));
        assert!(!is_refused(&multisuite(&of_members)));
        let block = format!(
            "{{steps: [{}], includes: [p7]}}",
            "converge web, ".repeat(200)
        );
        assert!(!is_refused(&multisuite(&block)));
    }
}
