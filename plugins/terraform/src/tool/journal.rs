//! Reads the tool's JSON output: progress for the user, and a record of what it has done.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::LazyLock;

use regex::Regex;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::diagnostic::Diagnostic;

/// One line of the output. Fields that its type lacks are empty.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Message {
    #[serde(rename = "@message")]
    text: String,
    #[serde(rename = "type")]
    kind: String,
    #[serde(alias = "change")]
    hook: Operation,
    diagnostic: Diagnostic,
    outputs: Map<String, Value>,
    changes: Summary,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Summary {
    operation: String,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Operation {
    resource: Resource,
    action: String,
    id_key: String,
    id_value: Option<String>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Resource {
    addr: String,
}

impl Message {
    /// A wrapper may put text, such as the time, before each line.
    fn from_json(line: &str) -> Option<Self> {
        let start = line.find("{\"@").unwrap_or(0);
        let message: Self = serde_json::from_str(&line[start..]).ok()?;
        (!message.kind.is_empty()).then_some(message)
    }

    /// The message for a plain line of a version without JSON.
    fn from_plain(line: &str) -> Option<Self> {
        static PROGRESS: LazyLock<Regex> = LazyLock::new(|| {
            let pattern = r"^(\S.*): (Creating|Modifying|Destroying|Refreshing state)\.\.\.";
            Regex::new(pattern).expect("a valid pattern")
        });
        let (_, [address, verb]) = PROGRESS.captures(line)?.extract();
        let (kind, action) = match verb {
            "Creating" => ("apply_start", "create"),
            "Modifying" => ("apply_start", "update"),
            "Destroying" => ("apply_start", "delete"),
            _ => ("refresh_start", ""),
        };
        let mut message = Self::default();
        (message.kind, message.hook.action) = (kind.into(), action.into());
        message.hook.resource.addr = address.into();
        Some(message)
    }
}

/// GitHub's wrapper can repeat the whole output, with its ids, in one such line.
fn is_workflow_command(line: &str) -> bool {
    line.starts_with("::set-output ") || line.starts_with("::debug::")
}

/// The line of progress for a line of `apply`, `plan` or `destroy`.
pub(crate) fn show_progress(line: &str) -> Option<String> {
    let Some(message) = Message::from_json(line) else {
        return (!is_workflow_command(line)).then(|| line.into());
    };
    match message.kind.as_str() {
        "apply_start" | "apply_progress" | "apply_complete" | "apply_errored" => {
            // The id can be the value of a sensitive output, which is not known yet.
            let Operation {
                id_key, id_value, ..
            } = message.hook;
            let id = format!(" [{id_key}={}]", id_value.unwrap_or_default());
            Some(message.text.replace(&id, ""))
        }
        "change_summary" | "provision_progress" => Some(message.text),
        "diagnostic" if !message.diagnostic.is_error() => Some(format!(
            "warning: {}",
            message.diagnostic.headline(Path::new(""))
        )),
        _ => None,
    }
}

/// A resource whose creation has begun, and that no later call has found in the state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Untracked {
    pub address: String,
    /// Known if the creation was completed.
    pub id: Option<String>,
    /// Whether another object has had this address, so that the address alone proves nothing.
    is_ambiguous: bool,
}

/// The summary with which the tool ends a part of its work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Conclusion {
    Planned,
    Done,
}

/// The contents of one call's output.
#[derive(Debug, Default)]
pub(crate) struct Journal {
    /// Whether the output was JSON. If not, only the changes that have begun are known.
    pub is_json: bool,
    /// The planned changes of resources and outputs, each as `NAME (ACTION)`.
    pub changes: Vec<String>,
    pub errors: Vec<Diagnostic>,
    /// The last summary, unless an error has followed it.
    pub conclusion: Option<Conclusion>,
    /// Whether output without JSON has a plan that is not empty.
    has_plain_changes: bool,
    /// Whether a change of a resource has begun.
    pub has_begun: bool,
    /// The outputs after an apply, if it has printed all of their values.
    pub outputs: Option<Map<String, Value>>,
    /// The objects that were in the state, by address and id.
    tracked: Vec<(String, Option<String>)>,
    /// The creations, each with whether the provider has reported its failure.
    creations: Vec<(Untracked, bool)>,
}

impl Journal {
    pub fn read(lines: impl Iterator<Item = String>) -> Self {
        let mut journal = Self::default();
        for line in lines.filter(|line| !is_workflow_command(line)) {
            let json = Message::from_json(&line);
            journal.is_json |= json.is_some();
            if let Some(message) = json.or_else(|| Message::from_plain(&line)) {
                journal.add(message);
            } else if !journal.is_json {
                journal.add_plain_summary(&line);
            }
        }
        journal
    }

    fn add_plain_summary(&mut self, line: &str) {
        let has_any = |phrases: &[&str]| phrases.iter().any(|phrase| line.contains(phrase));
        let has_changes = has_any(&[" to add, ", "Changes to Outputs:"]);
        self.has_plain_changes |= has_changes;
        if has_any(&[
            "Apply complete!",
            "Destroy complete!",
            "successfully initialized!",
        ]) {
            self.conclusion = Some(Conclusion::Done);
        } else if has_changes || line.contains("No changes.") {
            self.conclusion.get_or_insert(Conclusion::Planned);
        }
    }

    pub fn has_changes(&self) -> bool {
        self.has_plain_changes || !self.changes.is_empty()
    }

    /// For a `destroy`: the resources of the state that the refresh has dropped from it.
    pub fn list_vanished(&self) -> Vec<&str> {
        if !self.is_json {
            return Vec::new();
        }
        let planned: BTreeSet<&str> = self
            .changes
            .iter()
            .filter_map(|change| Some(change.rsplit_once(" (")?.0))
            .collect();
        let addresses = self.tracked.iter().map(|(address, _)| address.as_str());
        addresses
            .filter(|address| !planned.contains(address))
            .collect()
    }

    fn add(&mut self, message: Message) {
        let Operation {
            resource,
            action,
            id_value: id,
            ..
        } = message.hook;
        let address = resource.addr;
        self.has_begun |= message.kind == "apply_start" && action != "read";
        match (message.kind.as_str(), action.as_str()) {
            ("diagnostic", _) if message.diagnostic.is_error() => {
                self.errors.push(message.diagnostic);
                self.conclusion = None;
            }
            ("change_summary", _) if message.changes.operation == "plan" => {
                self.conclusion = Some(Conclusion::Planned);
            }
            ("change_summary", _) => self.conclusion = Some(Conclusion::Done),
            ("planned_change", "noop" | "read") => {}
            ("planned_change", _) => self.changes.push(format!("{address} ({action})")),
            ("outputs", _) => self.add_outputs(message.outputs),
            ("refresh_start", _) | ("apply_start", "delete") => self.tracked.push((address, id)),
            ("apply_start", "create" | "replace") => {
                let is_ambiguous = self.changes.contains(&format!("{address} (replace)"));
                let id = None;
                self.creations.push((
                    Untracked {
                        address,
                        id,
                        is_ambiguous,
                    },
                    false,
                ));
            }
            (kind @ ("apply_complete" | "apply_errored"), "create" | "replace") => {
                let mut creations = self.creations.iter_mut().rev();
                if let Some((creation, has_failed)) = creations.find(|it| it.0.address == address) {
                    (creation.id, *has_failed) = (id, kind == "apply_errored");
                }
            }
            _ => {}
        }
    }

    /// The outputs of a plan have an action, and those of an apply a value unless they are sensitive.
    fn add_outputs(&mut self, outputs: Map<String, Value>) {
        for (name, output) in &outputs {
            if let Some(action) = output["action"].as_str().filter(|it| *it != "noop") {
                self.changes.push(format!("output {name} ({action})"));
            }
        }
        let is_complete = |output: &Value| output.get("type").and(output.get("value")).is_some();
        self.outputs = outputs.values().all(is_complete).then_some(outputs);
    }

    /// Whether the state had any resource when this call began.
    pub fn found_resources(&self) -> bool {
        !self.tracked.is_empty()
    }

    /// Whether it is certain that the state has a resource after this call, if it has succeeded.
    pub fn leaves_resources(&self) -> bool {
        !self.creations.is_empty() || (self.found_resources() && !self.has_begun)
    }

    /// Removes from `untracked` the resources that this call has found in the state.
    pub fn confirm(&self, untracked: &mut Vec<Untracked>) {
        untracked.retain(|it| {
            !self.tracked.iter().any(|(address, id)| {
                let is_same = if it.id.is_some() {
                    *id == it.id
                } else {
                    !it.is_ambiguous
                };
                *address == it.address && is_same
            })
        });
        for resource in untracked {
            let mut creations = self.creations.iter();
            resource.is_ambiguous |= creations.any(|(it, _)| it.address == resource.address);
        }
    }

    /// The resources that a failed call may have created without saving them. After an interrupt, a
    /// failed creation counts too, because its request may have been cancelled too late.
    pub fn unsaved(&self, was_interrupted: bool) -> impl Iterator<Item = Untracked> {
        let creations = self.creations.iter();
        let possible = creations
            .filter(move |(_, has_failed)| was_interrupted || (self.is_json && !has_failed));
        possible.map(|(creation, _)| creation.clone())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Each event is `TYPE ACTION ADDRESS [ID]`.
    fn journal(events: &[&str]) -> Journal {
        Journal::read(events.iter().map(|event| {
            let words: Vec<&str> = event.split(' ').collect();
            let hook = json!({"action": words[1], "resource": {"addr": words[2]}, "id_value": words.get(3)});
            json!({"type": words[0], "hook": hook}).to_string()
        }))
    }

    fn addresses(untracked: &[Untracked]) -> Vec<&str> {
        untracked.iter().map(|it| it.address.as_str()).collect()
    }

    const FAILED: [&str; 5] = [
        "apply_start create done",
        "apply_complete create done 1",
        "apply_start create refused",
        "apply_errored create refused",
        "apply_start create open",
    ];

    #[test]
    fn a_failed_creation_may_remain_only_after_an_interrupt() {
        let unsaved = |was_interrupted| Vec::from_iter(journal(&FAILED).unsaved(was_interrupted));
        assert_eq!(addresses(&unsaved(false)), ["done", "open"]);
        assert_eq!(addresses(&unsaved(true)), ["done", "refused", "open"]);
    }

    #[test]
    fn resources_in_the_state_are_not_untracked() {
        let mut untracked = Vec::from_iter(journal(&FAILED).unsaved(true));
        journal(&["refresh_start - done 1", "apply_start delete open 2"]).confirm(&mut untracked);
        assert_eq!(addresses(&untracked), ["refused"]);
    }

    #[test]
    fn a_second_object_with_the_address_does_not_hide_the_first() {
        let mut untracked = Vec::from_iter(journal(&FAILED).unsaved(false));
        journal(&["apply_start create done", "apply_start create open"]).confirm(&mut untracked);
        journal(&["refresh_start - done 3", "refresh_start - open 4"]).confirm(&mut untracked);
        assert_eq!(addresses(&untracked), ["done", "open"]);
    }

    #[test]
    fn plain_output_names_the_creations() {
        let lines = [
            "a.b[0]: Creating...",
            "a.b[0]: Still creating... [10s elapsed]",
        ];
        let journal = Journal::read(lines.into_iter().map(String::from));
        assert!(journal.has_begun && !journal.is_json);
        assert_eq!(
            addresses(&Vec::from_iter(journal.unsaved(true))),
            ["a.b[0]"]
        );
    }

    #[test]
    fn a_repetition_by_the_wrapper_is_ignored() {
        let line = "::set-output name=stdout::a.b: Creating... [id=secret]";
        assert_eq!(show_progress(line), None);
        assert!(!Journal::read([line.to_owned()].into_iter()).has_begun);
    }

    #[test]
    fn progress_has_no_id() {
        let line = json!({
            "type": "apply_complete", "@message": "a.b: Creation complete after 1s [id=secret]",
            "hook": {"id_key": "id", "id_value": "secret"},
        });
        assert_eq!(
            show_progress(&line.to_string()).unwrap(),
            "a.b: Creation complete after 1s"
        );
    }
}
