//! What a person reads while `kitchen test --hold` waits. It is no part of logs, records or reports.

use std::sync::{Arc, Mutex, PoisonError};

use banquet_core::plan::and_more;
use banquet_core::run::{HeldFailure, HoldEnd, OpenPort, Place};
use banquet_sdk::wording;

use super::lines::line::{Level, Line, paragraph, word};
use super::lines::text::path;

const SHOWN_PORTS: usize = 30;

/// Lines that wait for the next flush of the [`Report`](super::Report). Clones share them.
#[derive(Clone, Debug, Default)]
pub struct HoldNotices(Arc<Mutex<Vec<Line>>>);

impl HoldNotices {
    /// `program` begins the suggested commands.
    pub fn announce(&self, held: &HeldFailure, program: &str, reads_keys: bool) {
        self.add(describe_failure(held));
        let headline = format!(
            "Holding {} for up to {}, so that you can look around.",
            held.subject,
            wording::time(held.limit)
        );
        let mut words = Vec::new();
        if held.faults.is_empty() {
            words.push("No fault is in force.".into());
        }
        add_list(&mut words, "Faults in force:", held.faults.clone());
        add_list(&mut words, "Ports:", describe_ports(&held.ports));
        add_list(
            &mut words,
            "In another shell:",
            list_commands(held, program),
        );
        let enter = if reads_keys { "press Enter, or " } else { "" };
        words.push(format!(
            "To go on and clean up, {enter}run: {program} heal {}",
            shell_words::quote(&held.subject)
        ));
        self.add(paragraph(&headline, &words));
    }

    pub fn announce_end(&self, end: HoldEnd) {
        let headline = match end {
            HoldEnd::Released => "The hold has ended.",
            HoldEnd::Expired => "The time of the hold is over. `--hold=DURATION` sets another.",
            HoldEnd::Interrupted => return,
        };
        self.add(paragraph(headline, &[]));
    }

    fn add(&self, lines: Vec<Line>) {
        let mut waiting = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        waiting.extend(lines);
    }

    pub(super) fn take(&self) -> Vec<Line> {
        std::mem::take(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

fn describe_failure(held: &HeldFailure) -> Vec<Line> {
    let heading = match &held.step {
        Some((step, title)) => format!("Step {} of {} failed: {title}", path(step), held.subject),
        None => format!("{} failed:", held.subject),
    };
    let texts = std::iter::once(&held.failure.message).chain(&held.failure.hints);
    let details = texts.flat_map(|text| text.lines());
    std::iter::once(heading)
        .chain(details.map(|line| format!("  {line}")))
        .map(|text| word(Level::Error, &Place::default(), text))
        .collect()
}

fn describe_ports(ports: &[OpenPort]) -> Vec<String> {
    let describe = |open: &OpenPort| match open.port {
        Some(port) => format!("{} leads to port {port} of {}", open.address, open.suite),
        None => format!("{} leads to {}", open.address, open.suite),
    };
    let mut lines: Vec<String> = ports.iter().take(SHOWN_PORTS).map(describe).collect();
    if let Some(last) = lines.last_mut() {
        last.push_str(&and_more(ports.len().saturating_sub(SHOWN_PORTS)));
    }
    lines
}

fn list_commands(held: &HeldFailure, program: &str) -> Vec<String> {
    let mut commands = Vec::new();
    if let Some(instance) = &held.instance {
        let instance = shell_words::quote(instance);
        commands.push(format!("{program} login {instance}"));
        commands.push(format!("{program} exec {instance} -c COMMAND"));
    }
    let subject = shell_words::quote(&held.subject);
    commands.push(format!("{program} logs {subject}"));
    commands
}

fn add_list(words: &mut Vec<String>, heading: &str, items: Vec<String>) {
    if !items.is_empty() {
        words.push(heading.into());
        words.extend(items.into_iter().map(|item| format!("  {item}")));
    }
}
