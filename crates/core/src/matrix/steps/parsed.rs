//! What was read, of which each platform takes its part.

use std::sync::Arc;

use super::super::Instance;
use super::super::filter::Filter;
use super::super::placement::{Acceptance, Placement};
use super::cast::Cast;
use super::group::Group;
use super::names::{meant, share};
use crate::config::Span;
use crate::matrix::model::cluster::Cluster;
use crate::matrix::model::options::StepOptions;
use crate::matrix::model::step::{Block, Step, StepNode};
use banquet_sdk::Origin;

/// A step or block, and on which platforms it counts.
pub struct Parsed {
    pub(super) filter: Filter,
    pub(super) body: Body,
}

/// What was read.
pub(super) enum Body {
    /// A step; its groups may hold patterns and roles.
    Step(Arc<Step>, Span, Option<MemberCheck>),
    /// A step for several members.
    Group(Box<Group>),
    /// Steps that belong together.
    Block {
        options: Box<StepOptions>,
        origin: Option<Origin>,
        content: Content,
    },
}

/// Returns the problems of a step that acts on this number of members.
pub(crate) type MemberCheck = Box<dyn Fn(usize) -> Vec<String>>;

type Assemble = Box<dyn Fn(&Content, &mut Cast<'_>) -> Block>;

/// The steps of a block, before a cluster has taken its part of them.
pub(crate) struct Content {
    pub children: Vec<Parsed>,
    /// If the block has children for each member: the suite of each child.
    pub suites: Vec<String>,
    /// The suites, patterns and roles that the block itself names.
    pub names: Vec<(String, Span)>,
    assemble: Assemble,
}

impl Content {
    pub fn new(
        children: Vec<Parsed>,
        assemble: impl Fn(&Self, &mut Cast<'_>) -> Block + 'static,
    ) -> Self {
        Self {
            children,
            suites: Vec::new(),
            names: Vec::new(),
            assemble: Box::new(assemble),
        }
    }
}

impl Parsed {
    /// A block that is not written in the file, for all platforms.
    pub(crate) fn named_block(name: String, origin: Option<Origin>, content: Content) -> Self {
        let options = Box::new(StepOptions {
            name: Some(name),
            ..StepOptions::default()
        });
        Self {
            filter: Filter::default(),
            body: Body::Block {
                options,
                origin,
                content,
            },
        }
    }

    /// The part of `list` that the cluster of `cast` runs.
    pub(crate) fn resolve_all(list: &[Self], cast: &mut Cast<'_>) -> Vec<StepNode> {
        list.iter().filter_map(|it| it.on(cast)).collect()
    }

    /// What there is to do in the cluster of `cast`.
    pub fn on(&self, cast: &mut Cast<'_>) -> Option<StepNode> {
        let Some(span) = self.filter.span else {
            return self.resolve(cast);
        };
        cast.filter_path.push(span);
        let node = self.resolve(cast);
        *cast
            .filter_uses
            .entry(cast.filter_path.clone())
            .or_default() |= node.is_some();
        cast.filter_path.pop();
        node
    }

    /// What its filter says in a cluster with this placement. `Some` means that it cannot decide, because
    /// the step or block acts as a whole. Without the `members`, roles and patterns have that result too.
    fn judge(&self, placement: &Placement, members: &[&Instance]) -> Acceptance {
        let filter = &self.filter;
        if filter.span.is_none() {
            return Acceptance::All;
        }
        if placement.single_platform().is_some() {
            return placement.judge(filter, []);
        }
        if let Body::Group(group) = &self.body {
            let mut candidates = group.candidates.iter();
            let has_member =
                candidates.any(|candidate| placement.passes_for(filter, &candidate.suite));
            return if has_member {
                Acceptance::All
            } else {
                Acceptance::None
            };
        }
        let mut names = Vec::new();
        self.written_names(&mut names);
        let suites = names.into_iter().flat_map(|(written, _)| {
            let name = share(written).map_or(written, |(_, name)| name);
            if members.is_empty() || placement.platform_of(name).is_some() {
                return vec![name];
            }
            // The run chooses among all members for a name such as `rest`.
            let found = meant(name, members);
            if found.is_empty() {
                meant("*", members)
            } else {
                found
            }
        });
        placement.judge(filter, suites)
    }

    fn resolve(&self, cast: &mut Cast<'_>) -> Option<StepNode> {
        match self.judge(cast.placement, &cast.members) {
            Acceptance::None => return None,
            Acceptance::Some => cast.undecided_filters.extend(self.filter.span),
            Acceptance::All => {}
        }
        let (options, origin, content) = match &self.body {
            Body::Step(step, ..) if step.groups.is_empty() => {
                return Some(StepNode::Step(step.clone()));
            }
            Body::Step(step, span, check) => {
                let step = cast.step(step, *span);
                let problems = check.iter().flat_map(|check| check(step.suites().count()));
                cast.wrong.extend(problems.map(|message| (message, *span)));
                return Some(StepNode::Step(Arc::new(step)));
            }
            Body::Group(group) => return cast.group(group, &self.filter),
            Body::Block {
                options,
                origin,
                content,
            } => (options, origin, content),
        };
        let block = (content.assemble)(content, cast);
        block.children.first()?;
        Some(StepNode::Block(Arc::new(Block {
            options: StepOptions::clone(options),
            origin: origin.clone(),
            ..block
        })))
    }

    /// Each pattern or role that matches one of `outsiders`, with that suite and its own place.
    pub(crate) fn matching_outsiders(
        &self,
        cluster: &Cluster,
        outsiders: &[&Instance],
    ) -> Vec<(String, String, Span)> {
        let mut names = Vec::new();
        self.suites(Some(&cluster.placement), &mut names);

        let mut found = Vec::new();
        for (written, span) in names {
            let name = share(written).map_or(written, |(_, name)| name);
            // These words mean the members, whoever they are. `*` is also the default of `chaos`.
            let means_members = name == "rest" || (name == "*" && self.has_default_members());
            if !means_members && cluster.member(name).is_none() {
                found.extend(
                    meant(name, outsiders)
                        .into_iter()
                        .map(|suite| (written.to_owned(), suite.to_owned(), span)),
                );
            }
        }
        found
    }

    /// Whether it has a step that acts on all members unless it names some.
    fn has_default_members(&self) -> bool {
        match &self.body {
            Body::Step(_, _, check) => check.is_some(),
            Body::Group(_) => false,
            Body::Block { content, .. } => content.children.iter().any(Self::has_default_members),
        }
    }

    /// Every suite called by its own name, with the place, in order; with a `placement`, only
    /// those of its cluster.
    pub fn suites<'a>(&'a self, placement: Option<&Placement>, into: &mut Vec<(&'a str, Span)>) {
        self.collect_names(placement, true, into);
    }

    /// The names as the file has them, without the suites that patterns and roles add.
    pub(crate) fn written_names<'a>(&'a self, into: &mut Vec<(&'a str, Span)>) {
        self.collect_names(None, false, into);
    }

    /// Keeps patterns and roles from adding the suites for which `is_taken` holds.
    pub(crate) fn exclude_recruits(&mut self, is_taken: &impl Fn(&str) -> bool) {
        match &mut self.body {
            Body::Step(..) => {}
            Body::Group(group) => group.recruits.retain(|recruit| !is_taken(&recruit.suite)),
            Body::Block { content, .. } => {
                for child in &mut content.children {
                    child.exclude_recruits(is_taken);
                }
            }
        }
    }

    fn collect_names<'a>(
        &'a self,
        placement: Option<&Placement>,
        with_recruits: bool,
        into: &mut Vec<(&'a str, Span)>,
    ) {
        if placement.is_some_and(|placement| self.judge(placement, &[]) == Acceptance::None) {
            return;
        }
        let content = match &self.body {
            Body::Step(step, span, _) => {
                into.extend(step.suites().map(|name| (name.as_str(), *span)));
                return;
            }
            Body::Group(group) => {
                let recruits = if with_recruits {
                    &group.recruits[..]
                } else {
                    &[]
                };
                let recruits = recruits.iter().filter(|recruit| {
                    let platform =
                        placement.and_then(|placement| placement.platform_of(&recruit.suite));
                    platform.is_none_or(|platform| recruit.platforms.contains(platform))
                });
                let names = recruits.map(|recruit| &recruit.suite).chain(&group.names);
                into.extend(names.map(|name| (name.as_str(), group.span)));
                return;
            }
            Body::Block { content, .. } => content,
        };
        into.extend(
            content
                .names
                .iter()
                .map(|(name, span)| (name.as_str(), *span)),
        );
        for (index, child) in content.children.iter().enumerate() {
            let own = content.suites.get(index).map(String::as_str);
            let mut named = Vec::new();
            child.collect_names(placement, with_recruits, &mut named);
            into.extend(named.into_iter().filter(|it| Some(it.0) != own));
        }
    }
}
