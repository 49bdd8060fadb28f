//! Reads what earlier releases recorded. `failure` completes their failures, and the rest translates
//! the records of release 20f5c1f into today's events.
//!
//! Their header has format 1 too, so they are recognised by their first event. Their times are
//! `{secs, nanos}` or microseconds, and their first events lack the suites, platforms and plan that
//! reports need. An [`Outline`] of each subject gathers those from the later events, in a first pass.

mod failure;
mod outline;
#[cfg(test)]
mod tests;

use std::collections::HashMap;
use std::time::Duration;

use jiff::Timestamp;
use serde_json::{Value, json};

use crate::event::{Event, EventKind, Outcome, RunVerdict};
use outline::Outline;

/// Whether `line`, the first event of a record, was written by that release.
pub(super) fn is_first_event(line: &str) -> bool {
    serde_json::from_str::<Value>(line)
        .is_ok_and(|event| event["event"] == "run_started" && event.get("platforms").is_none())
}

/// Steps had no `word` before release b765bae6.
pub(super) fn add_missing_words(kind: &mut EventKind) {
    if let EventKind::SubjectStarted { steps, .. } = kind {
        for step in steps.iter_mut().filter(|step| step.word.is_empty()) {
            step.word.clone_from(&step.action);
        }
    }
}

/// Translates the events of one record.
#[derive(Default)]
pub(super) struct Translator {
    outlines: HashMap<String, Outline>,
    /// The platforms in the order of their first appearance.
    platforms: Vec<String>,
    /// The failed and skipped subjects that were translated so far.
    verdict: RunVerdict,
}

impl Translator {
    /// Notes one line in the first pass.
    pub fn survey(&mut self, line: &str) {
        let Ok(event) = serde_json::from_str::<Value>(line) else {
            return;
        };
        if let Some(subject) = event["subject"].as_str() {
            self.outlines.entry(subject.into()).or_default().add(&event);
        }
        if let Some(platform) = event["platform"].as_str()
            && !self.platforms.iter().any(|known| known == platform)
        {
            self.platforms.push(platform.into());
        }
    }

    /// The event of one line in the second pass; none if the line is not an event.
    pub fn translate(&mut self, line: &str) -> Option<Event> {
        let mut event: Value = serde_json::from_str(line).ok()?;
        let kind = event.get("event")?.as_str()?.to_owned();
        for pointer in ["/duration", "/took", "/case/duration"] {
            convert(&mut event, &[pointer], duration_as_seconds);
        }
        match kind.as_str() {
            "run_started" => event["platforms"] = json!(self.platforms),
            "subject_started" => {
                let outline = self.outlines.get(event["subject"].as_str()?)?;
                outline.complete(&mut event)?;
            }
            "heartbeat_sampled" => {
                for sample in event.get_mut("samples")?.as_array_mut()? {
                    convert(sample, &["/planned"], micros_as_timestamp);
                    convert(sample, &["/late", "/took"], micros_as_seconds);
                }
            }
            "heartbeat_finished" => {
                let summary = event.get_mut("summary")?;
                let lengths = ["/p50", "/p90", "/p99", "/max", "/late_p99", "/longest"];
                convert(summary, &lengths, micros_as_seconds);
                for outage in summary.get_mut("outages")?.as_array_mut()? {
                    convert(outage, &["/since"], micros_as_timestamp);
                    convert(outage, &["/lasted"], micros_as_seconds);
                }
            }
            "run_finished" => {
                self.verdict.passed = self.verdict.failed.is_empty();
                event["verdict"] = json!(self.verdict);
            }
            _ => {}
        }
        let event: Event = serde_json::from_value(event).ok()?;
        self.count_outcome(&event.kind);
        Some(event)
    }

    fn count_outcome(&mut self, kind: &EventKind) {
        let EventKind::SubjectFinished {
            subject, outcome, ..
        } = kind
        else {
            return;
        };
        match outcome {
            Outcome::Failed(failure) => {
                self.verdict.cause = self.verdict.cause.max(Some(failure.cause));
                self.verdict.failed.push(subject.clone());
            }
            Outcome::Skipped(_) => self.verdict.skipped.push(subject.clone()),
            _ => {}
        }
    }
}

/// Replaces the values at these JSON pointers. A value that `conversion` does not accept stays.
fn convert(object: &mut Value, pointers: &[&str], conversion: fn(&Value) -> Option<Value>) {
    for pointer in pointers {
        if let Some(value) = object.pointer_mut(pointer)
            && let Some(converted) = conversion(value)
        {
            *value = converted;
        }
    }
}

fn duration_as_seconds(value: &Value) -> Option<Value> {
    let duration: Duration = serde_json::from_value(value.clone()).ok()?;
    Some(duration.as_secs_f64().into())
}

fn micros_as_seconds(value: &Value) -> Option<Value> {
    Some(Duration::from_micros(value.as_u64()?).as_secs_f64().into())
}

fn micros_as_timestamp(value: &Value) -> Option<Value> {
    let timestamp = Timestamp::from_microsecond(value.as_i64()?).ok()?;
    Some(timestamp.to_string().into())
}
