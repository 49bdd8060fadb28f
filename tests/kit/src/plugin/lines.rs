//! The recorded output of a plugin.

use std::sync::Mutex;

use banquet_sdk::{Line, Output, Stream, async_trait};

/// An output that records every line.
#[derive(Default)]
pub struct Lines(Mutex<Vec<(Stream, String)>>);

impl Lines {
    pub fn all(&self) -> Vec<(Stream, String)> {
        self.0.lock().unwrap().clone()
    }

    /// The lines of all streams. Each one ends with a newline.
    pub fn text(&self) -> String {
        self.all().into_iter().map(|line| line.1 + "\n").collect()
    }

    /// The lines of one stream. Each one ends with a newline.
    pub fn text_of(&self, stream: Stream) -> String {
        let lines = self.all().into_iter().filter(|line| line.0 == stream);
        lines.map(|line| line.1 + "\n").collect()
    }
}

#[async_trait]
impl Output for Lines {
    async fn line(&self, line: Line) {
        self.0.lock().unwrap().push((line.stream, line.text));
    }
}
