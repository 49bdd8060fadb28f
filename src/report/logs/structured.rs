//! Lines as Test Kitchen's structured log has them (lib/kitchen/logger.rb,
//! `StructuredLogdevLogger`): one JSON object each, with the ids of the run, of the instance's
//! session and of the action.

use banquet_core::hashing::FastMap;
use banquet_core::run::{Event, EventKind};
use serde::Serialize;

use crate::report::lines::line::{Kind, Line};

/// What is known of a run beside its lines. Fields that many lines share are kept as JSON.
#[derive(Debug, Default)]
pub struct Structured {
    run: Vec<u8>,
    /// The last attempt on each instance.
    attempts: FastMap<String, Box<[u8]>>,
    /// Lines written to each file.
    sequences: FastMap<String, u64>,
}

impl Structured {
    /// Notes the ids that the lines of later events belong to.
    pub fn event(&mut self, event: &Event) {
        match &event.kind {
            EventKind::RunStarted { run, .. } => {
                self.run.clear();
                field(&mut self.run, "kitchen_run_id", run.as_str());
            }
            EventKind::Attempted {
                place,
                suite,
                platform,
                action,
                action_id,
                session,
            } => {
                let mut fields = Vec::with_capacity(256);
                field(&mut fields, "suite", suite);
                field(&mut fields, "platform", platform);
                field(&mut fields, "action", action);
                field(&mut fields, "action_id", action_id);
                field(&mut fields, "instance_session_id", session);
                let instance = place.instance.as_ref().unwrap_or(&place.subject);
                self.attempts.insert(instance.clone(), fields.into());
            }
            _ => {}
        }
    }

    /// Appends `line` to the log of `instance`, or of the whole run, with the text `message`. The names
    /// and their order are Test Kitchen's. What is not known is left out.
    pub fn write(
        &mut self,
        out: &mut Vec<u8>,
        instance: Option<&str>,
        at: &str,
        (line, message): (&Line, &str),
    ) {
        out.push(b'{');
        out.extend_from_slice(&self.run);
        if let Some(whose) = instance.or(line.instance.as_deref()) {
            field(out, "instance", whose);
            out.extend_from_slice(self.attempts.get(whose).map_or(&[], |it| it));
        }
        field(out, "timestamp", at);
        field(out, "level", line.level.name());
        let event_type = match line.kind {
            Kind::Banner => "banner",
            Kind::Word => "log",
            Kind::Output => "stream",
        };
        field(out, "event_type", event_type);
        field(out, "message", message);
        let program = instance.unwrap_or("Kitchen");
        field(out, "progname", program);
        field(out, "sequence", &self.next_in_sequence(program));
        out.pop();
        out.extend_from_slice(b"}\n");
    }

    fn next_in_sequence(&mut self, program: &str) -> u64 {
        if let Some(sequence) = self.sequences.get_mut(program) {
            *sequence += 1;
            return *sequence;
        }
        self.sequences.insert(program.into(), 1);
        1
    }
}

/// Appends `"name":value,`. The name must need no escapes.
fn field(out: &mut Vec<u8>, name: &str, value: &(impl Serialize + ?Sized)) {
    out.push(b'"');
    out.extend_from_slice(name.as_bytes());
    out.extend_from_slice(b"\":");
    // Strings and numbers only: there is nothing that JSON could refuse.
    let _ = serde_json::to_writer(&mut *out, value);
    out.push(b',');
}

#[cfg(test)]
mod tests {
    use banquet_sdk::names::RunId;
    use jiff::Timestamp;

    use super::*;
    use crate::report::Level;
    use banquet_core::run::Place;

    #[test]
    fn a_line_has_the_fields_of_test_kitchen() {
        let place = Place {
            subject: "web-centos-7".into(),
            instance: Some("web1-centos-7".into()),
            step: vec![1],
        };
        let at = Timestamp::from_microsecond(1_700_000_000_123_456).expect("a time");
        let mut structured = Structured::default();
        let line = Line {
            level: Level::Info,
            kind: Kind::Output,
            subject: place.subject.clone(),
            instance: place.instance.clone(),
            text: "installing \"x\"".into(),
        };
        let text = at.strftime("%Y-%m-%dT%H:%M:%S.%6fZ").to_string();
        let (mut lines, line) = (Vec::new(), (&line, line.text.as_str()));
        structured.write(&mut lines, Some("web1-centos-7"), &text, line);
        for kind in [
            EventKind::RunStarted {
                run: RunId::parse("r-1").unwrap(),
                version: "0".into(),
                subjects: Vec::new(),
                platforms: Vec::new(),
            },
            EventKind::Attempted {
                place,
                suite: "web1".into(),
                platform: "centos-7".into(),
                action: "converge".into(),
                action_id: "a-1".into(),
                session: "s-1".into(),
            },
        ] {
            structured.event(&Event { at, kind });
        }
        structured.write(&mut lines, Some("web1-centos-7"), &text, line);
        structured.write(&mut lines, None, &text, line);
        insta::assert_snapshot!(String::from_utf8(lines).unwrap());
    }
}
