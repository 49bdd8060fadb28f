//! Remembers where the log files that waits read ended before a restart, so that a wait can tell a
//! new line from an old one.

use std::collections::HashMap;
use std::sync::Mutex;

use banquet_sdk::Exec;

use crate::run::mutex::locked;

/// Prints what was appended to `$LOG`, or all of it if it was rotated or written anew.
const READ_NEW_PART: &str = r#"if [ "$(head -c $SIZE "$LOG" | cksum)" = "$SUM" ] &&
    { [ $(wc -c <"$LOG") -gt $SIZE ] || [ "$(stat -c %y "$LOG")" = "$TIME" ]; }
then tail -c +$((SIZE + 1)) "$LOG"; else cat "$LOG"; fi"#;

/// By instance and file: the size, the checksum and the modification time, a line each.
pub(crate) type Marks = HashMap<(String, String), String>;

#[derive(Default)]
pub(crate) struct LogMarks(Mutex<State>);

#[derive(Default)]
struct State {
    current: Marks,
    by_snapshot: HashMap<String, Marks>,
}

impl LogMarks {
    /// A command that prints the part of `file` since the last restart; `None` if there was none.
    pub fn read_new_part(&self, instance: &str, file: &str) -> Option<Exec> {
        let state = locked(&self.0);
        let mut lines = state.current.get(&(instance.into(), file.into()))?.lines();
        let exec = Exec::new(READ_NEW_PART)
            .var("LOG", file)
            .var("SIZE", lines.next()?);
        Some(exec.var("SUM", lines.next()?).var("TIME", lines.next()?))
    }

    pub fn add(&self, marks: Marks) {
        locked(&self.0).current.extend(marks);
    }

    pub fn save_snapshot(&self, name: &str, marks: Marks) {
        locked(&self.0).by_snapshot.insert(name.into(), marks);
    }

    pub fn restore_snapshot(&self, name: &str) {
        let mut state = locked(&self.0);
        state.current = state.by_snapshot.get(name).cloned().unwrap_or_default();
    }
}
