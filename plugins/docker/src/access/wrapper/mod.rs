//! The scripts that [`exec`](super::exec) runs around each command.
//!
//! Engines have no call that ends a command. Its standard input is the lifeline instead: it stays
//! open as long as somebody waits for the command, and a watcher beside the command ends all of
//! its session when it closes, also when this program is killed. That is `run.sh`.
//!
//! Process 1 inherits each process whose parent has died, and PostgreSQL takes a killed one for a
//! crash of its own. So unless process 1 is an init, `start.sh` puts `reaper.pl` above the command.
//! A shell cannot adopt orphans, so without Perl the watcher kills from the leaves up.

use banquet_sdk_tools::shell::container::{PROCESS_TREE, WATCH};
use banquet_sdk_tools::shell::single_quote;

/// Carries the [`script`], so that `pgrep -f` finds none of its words.
pub const VARIABLE: &str = "BANQUET_WRAPPER";

/// Faults recognise the kitchen's shells by `exec 3<&0`.
const START: &str = r#"exec 3<&0 </dev/null; eval "$BANQUET_WRAPPER""#;

/// A reaper that outlives its command prints markers with `token`, which must be a plain word.
pub fn script(token: &str) -> String {
    format!(
        "banquet_token={token} banquet_start={} banquet_reaper={}\n{}{WATCH}{PROCESS_TREE}{}",
        single_quote(START),
        single_quote(include_str!("reaper.pl")),
        include_str!("start.sh"),
        include_str!("run.sh"),
    )
}

/// The words that run `code` in `shell`.
pub fn command(shell: &str, code: &str, input_length: usize) -> Vec<String> {
    let length = input_length.to_string();
    let words = ["sh", "-c", START, "sh", &length, code, shell];
    words.map(String::from).to_vec()
}
