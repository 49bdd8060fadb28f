//! Looks for a certain kind of line in the output of a step.

use std::sync::{Arc, OnceLock};

/// Keeps the first text that a search finds in a line. Clones share it.
#[derive(Clone, Debug)]
pub(crate) struct LineWatcher {
    search: fn(&str) -> Option<&str>,
    found: Arc<OnceLock<String>>,
}

impl LineWatcher {
    pub fn new(search: fn(&str) -> Option<&str>) -> Self {
        let found = Arc::default();
        Self { search, found }
    }

    pub fn inspect_line(&self, line: &str) {
        if let Some(text) = (self.search)(line) {
            self.found.get_or_init(|| text.to_owned());
        }
    }

    pub fn found(&self) -> Option<&str> {
        self.found.get().map(String::as_str)
    }
}
