//! The form of the most frequent event, output, without the detours of the general one: it is
//! written and read in a fraction of the time, and is the same JSON.

use std::borrow::Cow;
use std::io::{self, Write};

use banquet_sdk::Stream;
use banquet_system::escapes::is_printable_ascii;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::event::{Event, EventKind, Place};

/// What a line of output begins with, behind its time.
pub const MARK: &str = r#""event":"printed""#;

/// A line of output.
#[derive(Serialize, Deserialize)]
pub struct Printed<'a> {
    at: Timestamp,
    event: Tag,
    #[serde(borrow)]
    subject: Cow<'a, str>,
    #[serde(borrow, default, skip_serializing_if = "Option::is_none")]
    instance: Option<Cow<'a, str>>,
    #[serde(default, skip_serializing_if = "<[usize]>::is_empty")]
    step: Cow<'a, [usize]>,
    stream: Stream,
    #[serde(borrow, skip_serializing)]
    text: Cow<'a, str>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Tag {
    Printed,
}

impl<'a> Printed<'a> {
    /// The line of an event, if it is output.
    pub fn of(event: &'a Event) -> Option<Self> {
        let EventKind::Printed {
            place,
            stream,
            text,
        } = &event.kind
        else {
            return None;
        };
        Some(Self {
            at: event.at,
            event: Tag::Printed,
            subject: place.subject.as_str().into(),
            instance: place.instance.as_deref().map(Cow::Borrowed),
            step: place.step.as_slice().into(),
            stream: *stream,
            text: text.as_str().into(),
        })
    }

    /// Writes the JSON. Most lines need no escapes, and are copied whole.
    pub fn write(&self, out: &mut impl Write) -> io::Result<()> {
        let mut json = serde_json::to_vec(self)?;
        out.write_all(&json[..json.len() - 1])?;
        let mut separator: &[u8] = br#","text":""#;
        for line in self.text.split('\n') {
            out.write_all(std::mem::replace(&mut separator, br"\n"))?;
            if may_need_escapes(line) {
                json.clear();
                serde_json::to_writer(&mut json, line)?;
                out.write_all(&json[1..json.len() - 1])?;
            } else {
                out.write_all(line.as_bytes())?;
            }
        }
        out.write_all(br#""}"#)
    }

    pub fn event(self) -> Event {
        Event {
            at: self.at,
            kind: EventKind::Printed {
                place: Place {
                    subject: self.subject.into_owned(),
                    instance: self.instance.map(Cow::into_owned),
                    step: self.step.into_owned(),
                },
                stream: self.stream,
                text: self.text.into_owned(),
            },
        }
    }
}

fn may_need_escapes(text: &str) -> bool {
    !is_printable_ascii(text) || memchr::memchr2(b'"', b'\\', text.as_bytes()).is_some()
}

/// Writes an event as a line of a record.
pub fn line(event: &Event, out: &mut impl io::Write) -> io::Result<()> {
    match Printed::of(event) {
        Some(printed) => printed.write(out)?,
        None => serde_json::to_writer(&mut *out, event)?,
    }
    out.write_all(b"\n")
}
