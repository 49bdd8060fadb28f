//! The changes of state of a cluster's members, from the verdicts of its last runs.

use std::collections::HashMap;

use banquet_core::matrix::Form;
use banquet_core::verdict::{Ended, Subject, duration};
use jiff::Timestamp;

use super::Project;
use crate::serve::model::{Member, Transition};

/// Among so many runs, the last [`RUNS`] of the cluster count.
const SEARCHED: usize = 200;
const RUNS: usize = 10;

enum Change {
    State(String),
    FaultSet,
    FaultHealed,
}

/// The time, the member, the change and its cause.
type Found<'a> = (Timestamp, &'a str, Change, String);

impl Project {
    pub fn transitions(&self, cluster: &str) -> Vec<Transition> {
        let mut ids = self.run_ids(0, SEARCHED).0;
        ids.retain(|id| {
            self.recorded_summary(id)
                .is_some_and(|it| it.names.iter().any(|it| it == cluster))
        });
        let mut states: HashMap<String, MemberState> = HashMap::new();
        let mut transitions = Vec::new();
        for entry in ids.iter().take(RUNS).rev().filter_map(|id| self.record(id)) {
            // A commit from a webhook has its own machines.
            let is_checkout = self
                .queue
                .get(&entry.run)
                .is_some_and(|it| it.push.is_some());
            let verdict = self
                .verdict(&entry, entry.is_open())
                .ok()
                .filter(|_| !is_checkout);
            let subjects = verdict.iter().flat_map(|it| &it.subjects);
            for (at, member, change, cause) in
                subjects.filter(|it| it.name == cluster).flat_map(changes)
            {
                let state = states.entry(member.into()).or_default();
                let from = state.word();
                state.apply(change);
                if let Some(to) = state.word().filter(|to| Some(to) != from.as_ref()) {
                    let (run, member) = (entry.run.clone(), member.into());
                    transitions.push(Transition {
                        at,
                        run,
                        member,
                        from,
                        to,
                        cause,
                    });
                }
            }
        }
        transitions
    }
}

#[derive(Default)]
struct MemberState {
    reached: Option<String>,
    faults: usize,
}

impl MemberState {
    fn word(&self) -> Option<String> {
        (self.faults > 0)
            .then(|| "faulted".into())
            .or_else(|| self.reached.clone())
    }

    fn apply(&mut self, change: Change) {
        match change {
            Change::State(state) => {
                if state == Member::NOT_CREATED {
                    self.faults = 0;
                }
                self.reached = Some(state);
            }
            Change::FaultSet => self.faults += 1,
            Change::FaultHealed => self.faults = self.faults.saturating_sub(1),
        }
    }
}

fn changes(subject: &Subject) -> Vec<Found<'_>> {
    let mut found = Vec::new();
    for part in subject
        .parts
        .iter()
        .filter(|it| Form::named(&it.action).is_some_and(|it| it.done.is_some()))
    {
        let state = match part.result {
            Ended::Passed => Member::state_after(Some(&part.action)),
            Ended::Failed => "failed".into(),
            _ => continue,
        };
        let end = part
            .started
            .and_then(|it| it.checked_add(duration(part.seconds)).ok());
        if let Some((end, member)) = end.zip(part.instance.as_deref()) {
            found.push((end, member, Change::State(state), part.title.clone()));
        }
    }
    for fault in &subject.faults {
        for member in &fault.members {
            found.push((fault.set, member, Change::FaultSet, fault.what.clone()));
            let cause = format!("end of {}", fault.what);
            found.extend(
                fault
                    .healed
                    .map(|at| (at, member.as_str(), Change::FaultHealed, cause)),
            );
        }
    }
    found.sort_by_key(|it| it.0);
    found
}
