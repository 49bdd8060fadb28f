//! Reads the members of a step: several suites, patterns and roles.

use std::collections::HashSet;

use super::Reader;
use super::form::{Form, Sides, Syntax};
use super::group::{Candidate, Group};
use super::names::{plain, share};
use super::parsed::{Body, Parsed};
use super::sides::split_groups;
use crate::config::{Map, Node, Span, nearest};
use crate::matrix::filter::filter;
use crate::matrix::model::step::Step;

impl Reader<'_> {
    /// Whether `members` is anything but the name of one suite.
    pub(super) fn is_group(&self, members: &str) -> bool {
        !members.is_empty() && !self.suites.known.contains(members)
    }

    /// Reads `ACTION MEMBERS`, with the options in `map`.
    pub(super) fn group(
        &mut self,
        form: &Form,
        members: &str,
        span: Span,
        (node, map): (&Node, &Map),
    ) -> Option<Parsed> {
        let word = form.word;
        let can_choose = !form.changes_members();
        let names = self.member_names(word, members, span, can_choose)?;
        let adds_members = form.adds_member || form.provisions;
        let (mut suites, mut recruits) = (Vec::new(), Vec::new());
        for name in &names {
            let is_open = self.is_chosen_later(name) || name == "all";
            let matched = self.suites.meant(if is_open { "*" } else { name });
            if adds_members && !is_open {
                recruits.extend(
                    matched
                        .iter()
                        .map(|suite| self.suites.recruits[suite].clone()),
                );
            }
            suites.extend(matched);
        }
        let mut seen = HashSet::new();
        suites.retain(|suite| seen.insert(*suite));
        let candidates = suites
            .into_iter()
            .map(|suite| self.candidate(word, suite, span, (node, map)))
            .collect();
        Some(Parsed {
            filter: filter(node, self.sources, self.problems)?,
            body: Body::Group(Box::new(Group {
                text: format!("{word} {members}"),
                names,
                span,
                can_choose,
                recruits,
                candidates,
            })),
        })
    }

    /// Splits `members` into names, and reports those that cannot mean a member.
    pub(crate) fn member_names(
        &mut self,
        word: &str,
        members: &str,
        span: Span,
        can_choose: bool,
    ) -> Option<Vec<String>> {
        if self.suites.known.contains(members) {
            return Some(vec![members.to_owned()]);
        }
        let sides = match Form::named(word).map(|it| it.syntax) {
            Some(Syntax::Groups(sides)) => sides,
            _ => Sides::One,
        };
        let names = match split_groups(word, sides, members) {
            Ok(groups) => groups.concat(),
            Err(wrong) => return self.incomplete(&wrong, span),
        };
        for name in &names {
            let inner = share(name).map_or(name.as_str(), |(_, inner)| inner);
            if let Some(role) = self.unknown_role(inner) {
                let help = match nearest(role, self.suites.roles.iter().copied()) {
                    Some(near) => format!("did you mean `role:{near}`?"),
                    None => "add it to the `roles` of a suite".into(),
                };
                return self.report(format!("no suite has the role `{role}`"), span, &help);
            }
            let is_valid = if can_choose {
                self.is_chosen_later(inner) || self.is_known(inner, word, span)
            } else {
                self.is_known(name, word, span)
            };
            if !is_valid {
                return None;
            }
        }
        Some(names)
    }

    fn unknown_role<'n>(&self, name: &'n str) -> Option<&'n str> {
        let role = name.strip_prefix("role:")?;
        let is_known =
            self.suites.has(role) || self.suites.has(name) || self.roles.contains_key(role);
        (!is_known).then_some(role)
    }

    fn is_chosen_later(&self, name: &str) -> bool {
        let is_rest = name == "rest" && !self.suites.has(name);
        !self.suites.known.contains(name)
            && (is_rest || share(name).is_some() || self.roles.contains_key(plain(name)))
    }

    fn runs_as_batch(&self, step: &Step, suite: &str) -> bool {
        let Some(kind) = step.form().user_code() else {
            return false;
        };
        let mut instances = self.suites.by_suite.get(suite).into_iter().flatten();
        instances.any(|it| {
            self.plugins
                .takes_batches(kind, &it.seen_by(Some(step)).plugin(kind).name)
        })
    }

    fn candidate(
        &mut self,
        word: &str,
        suite: &str,
        span: Span,
        (node, map): (&Node, &Map),
    ) -> Candidate {
        let earlier = std::mem::take(&mut self.problems.list);
        let parsed = self.single_step(word, suite, span, (node, map), &[]);
        let step = match parsed.map(|it| it.body) {
            Some(Body::Step(step, ..)) => Some(step),
            _ => None,
        };
        Candidate {
            suite: suite.to_owned(),
            is_batch: step
                .as_ref()
                .is_some_and(|step| self.runs_as_batch(step, suite)),
            step: step.into(),
            problems: std::mem::replace(&mut self.problems.list, earlier),
        }
    }
}
