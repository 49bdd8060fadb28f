//! Runs simple commands in a service whose image has no shell.

use std::sync::atomic::{AtomicBool, Ordering};

use banquet_macros::async_trait;
use banquet_sdk::{Error, Exec, ExitStatus, Line, Output, Result};

use crate::access::exec;
use crate::access::exec::Place;
use crate::engine::client::Engine;

/// What runc and crun print in place of the command's output.
const MISSING_SHELL: [&str; 2] = [
    r#"exec: "sh": executable file not found"#,
    "executable file `sh` not found",
];

/// Runs `command` by the shell, or else directly. Without a shell, nothing can end it early.
pub async fn run(
    engine: &Engine,
    container: &str,
    place: &Place,
    command: &Exec,
    output: &dyn Output,
) -> Result<ExitStatus> {
    let filter = Filter {
        output,
        is_first: AtomicBool::new(true),
        lacks_shell: AtomicBool::new(false),
    };
    let status = exec::run(engine, container, place.clone(), command, &filter).await?;
    if !filter.lacks_shell.into_inner() {
        return Ok(status);
    }
    let words = plain_words(&command.command).ok_or_else(|| {
        Error::unsupported("the image has no shell, and this command needs one")
            .hint("Write one program with its arguments, without pipes, variables or patterns.")
    })?;
    exec::run_program(engine, container, place.clone(), command, words, output).await
}

/// The words of `line`, unless it uses more of a shell than quotes.
fn plain_words(line: &str) -> Option<Vec<String>> {
    // A gate adds this.
    let line = line.strip_prefix("set -e; ").unwrap_or(line).trim();
    let mut quote = None;
    for character in line.chars() {
        match (quote, character) {
            (None, '\'' | '"') => quote = Some(character),
            (Some(open), _) if open == character => quote = None,
            (None | Some('"'), '$' | '`') => return None,
            (None, '|' | '&' | ';' | '<' | '>' | '(' | ')' | '*' | '\n') => return None,
            _ => {}
        }
    }
    shell_words::split(line)
        .ok()
        .filter(|words| !words.is_empty())
}

struct Filter<'a> {
    output: &'a dyn Output,
    is_first: AtomicBool,
    lacks_shell: AtomicBool,
}

#[async_trait]
impl Output for Filter<'_> {
    async fn line(&self, line: Line) {
        if self.is_first.swap(false, Ordering::Relaxed)
            && MISSING_SHELL.iter().any(|text| line.text.contains(text))
        {
            self.lacks_shell.store(true, Ordering::Relaxed);
        } else {
            self.output.line(line).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_quotes_work_without_a_shell() {
        let words = plain_words("set -e; etcdctl put 'a; $b' \"c | d\"\n").unwrap();
        assert_eq!(words, ["etcdctl", "put", "a; $b", "c | d"]);
        for line in [
            "a | b",
            "a && b",
            "echo $A",
            "echo \"$A\"",
            "a\nb",
            "ls *",
            "a >f",
            "'",
        ] {
            assert_eq!(plain_words(line), None, "{line}");
        }
    }
}
