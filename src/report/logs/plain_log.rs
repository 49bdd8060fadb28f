//! The log of a recorded run as plain text.

use std::fmt::Write;

use banquet_core::event::Event;
use banquet_core::verdict::progress::Progress;

use crate::report::lines::renderer::Renderer;
use crate::report::lines::text::safe;

/// Turns events into lines with the time and the name of the member.
#[derive(Default)]
pub struct PlainLog {
    progress: Progress,
    renderer: Renderer,
}

impl PlainLog {
    /// Appends the lines of `event` to `text`. With `only`, just those of that member or cluster.
    pub fn append(&mut self, event: &Event, only: Option<&str>, text: &mut String) {
        self.progress.event(event);
        for line in self.renderer.lines(&self.progress, event) {
            let who = line.instance.as_deref().unwrap_or(&line.subject);
            if only.is_some_and(|only| only != who && only != line.subject) {
                continue;
            }
            for piece in line.text.split('\n') {
                // A string accepts everything.
                let _ = writeln!(
                    text,
                    "{:.3} {} {}",
                    event.at,
                    safe(who, false),
                    safe(piece, false)
                );
            }
        }
    }
}
