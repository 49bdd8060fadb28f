//! Rebuilds the suites, the platform and the plan of a subject from the events of its run.

use std::collections::{BTreeMap, HashMap};

use serde::Deserialize;
use serde_json::{Value, json};

use crate::event::Planned;
use crate::matrix::{Effect, Form, instance_name};

/// What the events say about one cluster or instance.
#[derive(Default)]
pub(super) struct Outline {
    platform: String,
    /// The suite of each member that had an action.
    suites: HashMap<String, String>,
    /// The steps that began, by their paths.
    steps: BTreeMap<Vec<usize>, StartedStep>,
    /// The actions outside of steps and the numbers of top-level steps, in order.
    items: Vec<String>,
    has_passed: bool,
}

#[derive(Clone, Default)]
struct StartedStep {
    title: String,
    instance: Option<String>,
    /// What its events show it doing. The title of a step with a `name` does not say that.
    observed: Option<&'static str>,
}

impl Outline {
    pub fn add(&mut self, event: &Value) {
        let text = |key: &str| event[key].as_str().unwrap_or_default();
        let path = Vec::<usize>::deserialize(&event["step"]).unwrap_or_default();
        let observed = match text("event") {
            "attempted" => {
                self.platform = text("platform").into();
                self.suites
                    .insert(text("instance").into(), text("suite").into());
                None
            }
            "subject_finished" => {
                self.has_passed = event["outcome"] == "passed";
                None
            }
            // The last title counts, because that of `step_started` may name a round.
            "step_started" | "step_finished" if !path.is_empty() => {
                if let [number] = path[..] {
                    self.add_item(number.to_string());
                }
                let step = self.steps.entry(path.clone()).or_default();
                step.title = text("title").into();
                step.instance = event["instance"].as_str().map(Into::into);
                None
            }
            "action_started" if path.is_empty() => {
                self.add_item(text("action").into());
                None
            }
            "action_started" => first_word_as_action(text("action"))
                .filter(|it| !matches!(*it, "gossip" | "late_gossip")),
            "fault_set" => first_word_as_action(text("what")),
            "heartbeat_sampled" | "heartbeat_finished" => Some("heartbeat"),
            _ => None,
        };
        if let Some(step) = self.steps.get_mut(&path) {
            step.observed = observed.or(step.observed);
        }
    }

    fn add_item(&mut self, item: String) {
        if self.items.last() != Some(&item) {
            self.items.push(item);
        }
    }

    /// Adds today's fields to the subject's `subject_started`; none if that lacks an old field.
    pub fn complete(&self, event: &mut Value) -> Option<()> {
        let members = Vec::<String>::deserialize(&event["members"]).ok()?;
        let titles = Vec::<String>::deserialize(&event["steps"]).ok()?;
        let suite = self.suite_of(event["subject"].as_str()?);
        let is_test = event["command"] == "test";
        event["suite"] = json!(suite);
        event["platform"] = json!(self.platform);
        event["suites"] = members.iter().map(|it| self.suite_of(it)).collect();
        event["steps"] = json!(self.planned_steps(&titles));
        event["items"] = json!(self.planned_items(if is_test { titles.len() } else { 0 }));
        Some(())
    }

    /// The suite of a member, or the multisuite of a cluster.
    fn suite_of(&self, name: &str) -> String {
        let suffix = instance_name("", &self.platform);
        let known = self.suites.get(name).map(String::as_str);
        known.or(name.strip_suffix(&suffix)).unwrap_or(name).into()
    }

    /// The items that ran, and the steps up to number `last` that a failure prevented.
    fn planned_items(&self, last: usize) -> Vec<String> {
        let mut items = self.items.clone();
        if !self.has_passed {
            let last_step = items.iter().rposition(|it| it.parse::<usize>().is_ok());
            let position = last_step.map_or(items.len(), |index| index + 1);
            let reached = self.steps.keys().next_back().map_or(0, |path| path[0]);
            let prevented = (reached.saturating_add(1)..=last).map(|number| number.to_string());
            items.splice(position..position, prevented);
        }
        items
    }

    /// The top-level steps with these titles, and the inner steps that began.
    fn planned_steps(&self, titles: &[String]) -> Vec<Planned> {
        let mut steps = self.steps.clone();
        for (number, title) in (1..).zip(titles) {
            steps
                .entry(vec![number])
                .or_default()
                .title
                .clone_from(title);
        }
        let mut steps = steps.into_iter().peekable();
        let mut planned = Vec::new();
        while let Some((path, step)) = steps.next() {
            let is_block = steps
                .peek()
                .is_some_and(|(next, _)| next.starts_with(&path));
            let action = step.action(is_block);
            let is_unnamed_block = is_block_kind(action) && step.title.starts_with(action);
            planned.push(Planned {
                step: path,
                case: if is_unnamed_block {
                    action.into()
                } else {
                    step.title.clone()
                },
                title: step.title,
                word: action.into(),
                action: action.into(),
                checks: Form::named(action).is_some_and(|form| form.effect == Effect::Checks),
                expects_failure: false,
                instance: step.instance,
            });
        }
        planned
    }
}

impl StartedStep {
    fn action(&self, is_block: bool) -> &'static str {
        let titled = first_word_as_action(&self.title);
        if is_block {
            return titled.filter(|it| is_block_kind(it)).unwrap_or("steps");
        }
        // A named step that left no other events is a command or a wait. Both count as tests.
        let command = if self.instance.is_some() {
            "exec"
        } else {
            "run"
        };
        match self.observed {
            Some(certain @ ("converge" | "verify" | "heartbeat")) => certain,
            observed => titled.or(observed).unwrap_or(command),
        }
    }
}

fn is_block_kind(action: &str) -> bool {
    matches!(action, "concurrent" | "during" | "rolling" | "steps")
}

fn first_word_as_action(text: &str) -> Option<&'static str> {
    let word = text.split([' ', ':']).next()?;
    // Later steps, such as `upgrade`, did not exist. A name of the user's can begin with their words.
    let form = Form::named(word).filter(|form| Form::is_reserved(form.word))?;
    Some(form.word)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_steps_of_the_first_releases_are_read_from_a_title() {
        assert_eq!(first_word_as_action("kill db"), Some("kill"));
        assert_eq!(first_word_as_action("upgrade the schema"), None);
    }
}
