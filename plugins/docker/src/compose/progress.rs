//! Shortens what Compose prints, and keeps its errors.

use std::collections::HashSet;
use std::sync::Mutex;

use banquet_macros::async_trait;
use banquet_sdk::{Line, Output, Stream};
use banquet_sdk_tools::tool::Tail;

use crate::engine::client::lock;

/// Other changes of containers, networks and volumes are shown only with `-l debug`.
const SHOWN_STATES: [&str; 4] = ["Started", "Healthy", "Exited", "Recreated"];

pub struct Progress<'a> {
    output: &'a dyn Output,
    /// The beginning of the names of the project's containers.
    prefix: String,
    /// Compose reports a state once for each service that waits for it.
    shown: Mutex<HashSet<String>>,
    last_lines: Mutex<Tail>,
}

impl<'a> Progress<'a> {
    pub fn new(output: &'a dyn Output, project: &str) -> Self {
        Self {
            output,
            prefix: format!("{project}-"),
            shown: Mutex::default(),
            last_lines: Mutex::default(),
        }
    }

    /// The last lines that were not about progress, for an error message.
    pub fn last_lines(&self) -> String {
        lock(&self.last_lines).indented()
    }

    fn convert(&self, line: Line) -> Line {
        let words: Vec<&str> = line.text.split_whitespace().collect();
        let note = match words[..] {
            ["Container", name, state] if SHOWN_STATES.contains(&state) => {
                let service = name.strip_prefix(&self.prefix).unwrap_or(name);
                Some(format!("service {service}: {}", state.to_lowercase()))
            }
            ["Container" | "Network" | "Volume", ..] => None,
            // The same error follows without this word.
            [first, ..]
                if ["service:", "network:", "volume:"]
                    .iter()
                    .any(|it| first.starts_with(it)) =>
            {
                None
            }
            ["Image", ..] => Some(words.join(" ")),
            _ => {
                lock(&self.last_lines).see(&line.text);
                return line;
            }
        };
        match note.filter(|text| lock(&self.shown).insert(text.clone())) {
            Some(text) => Line {
                stream: Stream::Note,
                text,
            },
            None => Line {
                stream: Stream::Debug,
                ..line
            },
        }
    }
}

#[async_trait]
impl Output for Progress<'_> {
    fn shows_debug(&self) -> bool {
        self.output.shows_debug()
    }

    async fn line(&self, line: Line) {
        let line = self.convert(line);
        self.output.line(line).await;
    }
}
