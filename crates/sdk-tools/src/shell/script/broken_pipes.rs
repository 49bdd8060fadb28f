//! Keeps `pipefail` from blaming a writer whose reader has seen enough, as in `… | grep -q`, and
//! from changing the answer of a condition.

use std::collections::{BTreeMap, HashSet};

use super::lexer::{self, Command};

/// Begins a subshell that turns the exit code of SIGPIPE into 0.
const OPEN: &str = " ( trap '[ $? != 141 ] || exit 0' EXIT; ( ";
/// As [`OPEN`], and restores the `$?` that `trap` resets.
const OPEN_WITH_STATUS: &str =
    " ( banquet_status=$?; trap '[ $? != 141 ] || exit 0' EXIT; ( (exit $banquet_status) && :; ";

/// The part of these that lets every other failure count.
const ONLY_BROKEN_PIPE: &str = "[ $? != 141 ] || ";
const BEFORE_CONDITION: [&str; 4] = ["if", "elif", "while", "until"];
const AFTER_CONDITION: [&str; 2] = ["then", "do"];

/// The end of a list is sought within this many words and operators after a pipe.
const MAX_LIST_LENGTH: usize = 500;

/// `code` with each writer of a pipe in a subshell that succeeds if the pipe breaks. In a condition it
/// always succeeds, or `! ./job | grep ERROR` would pass because the job fails. Lines keep their numbers.
pub(crate) fn allow_broken_pipes(code: &str) -> String {
    // The author has chosen how pipes fail.
    if code.contains("pipefail") || code.contains("PIPESTATUS") {
        return code.to_owned();
    }
    let parsed = lexer::parse(code.as_bytes());
    // curl and Python catch SIGPIPE, and exit with a code of their own. A `cat` behind them dies of it.
    let needs_witness = parsed.commands.iter().any(stops_reading_early)
        && !parsed.commands.iter().any(watches_its_reader);
    let close = if needs_witness {
        " ) | cat ) "
    } else {
        " ) ) "
    };
    let mut insertions = Vec::new();
    let borders = find_borders_of_conditions(&parsed.commands);
    let tokens: Vec<&str> = parsed
        .tokens
        .iter()
        .map(|span| code.get(span.clone()).unwrap_or_default())
        .collect();
    // The positions of the `|` in conditions.
    let mut pipes_of_conditions = HashSet::new();
    for writer in &parsed.pipe_writers {
        let text = &code[writer.clone()];
        let before = code[..writer.start].trim_end();
        let word = before.rsplit([' ', '\t', '\n', ';', '(', '&', '|']).next();
        let border = borders.range(..writer.start).next_back();
        let pipe = parsed.tokens.partition_point(|it| it.start < writer.end);
        let is_condition = border.is_some_and(|(_, begins)| *begins)
            || word.is_some_and(|word| word == "!" || BEFORE_CONDITION.contains(&word))
            || pipes_of_conditions.contains(&before.len().saturating_sub(1))
            || leads_to_failure(&tokens[pipe..]);
        if is_condition {
            pipes_of_conditions.extend(
                code[writer.end..]
                    .find('|')
                    .map(|offset| writer.end + offset),
            );
        }
        // A further subshell would not know the jobs and traps of the script.
        if matches!(text.split_whitespace().next(), Some("jobs" | "trap")) {
            continue;
        }
        let reads_status = text.contains("$?") || text.contains("${?}");
        let open = if reads_status { OPEN_WITH_STATUS } else { OPEN };
        let open = if is_condition {
            open.replace(ONLY_BROKEN_PIPE, "")
        } else {
            open.to_owned()
        };
        insertions.push((writer.start, open));
        insertions.push((writer.end, close.to_owned()));
    }
    insertions.sort_by_key(|(offset, _)| *offset);
    let mut changed = code.to_owned();
    for (offset, text) in insertions.iter().rev() {
        changed.insert_str(*offset, text);
    }
    changed
}

/// The positions at which the condition of an `if` or a loop begins (`true`) or ends.
fn find_borders_of_conditions(commands: &[Command]) -> BTreeMap<usize, bool> {
    let mut borders = BTreeMap::new();
    for command in commands.iter().filter(|command| !command.is_array) {
        let mut is_first = true;
        for word in &command.words {
            let text = word.value.as_str();
            if is_first && BEFORE_CONDITION.contains(&text) {
                borders.insert(word.span.start, true);
            } else if AFTER_CONDITION.contains(&text) {
                borders.insert(word.span.start, false);
            } else {
                is_first &= matches!(text, "!" | "{" | "else");
            }
        }
    }
    borders
}

/// Whether `tokens` begin like `| grep ERROR && { echo found; exit 1; }`. Such a list never succeeds, so
/// no failure is lost if its pipe is a condition.
fn leads_to_failure(tokens: &[&str]) -> bool {
    let list = take_and_list(tokens);
    let last_command = list
        .rsplit(|token| ["&&", ";", "\n", "{", "}", "(", ")"].contains(token))
        .find(|words| !words.is_empty());
    let fails = match last_command {
        Some(["exit" | "return", code]) => code.parse().is_ok_and(|code: u8| code != 0),
        Some(["false" | "fail" | "die", ..]) => true,
        _ => false,
    };
    fails && list.first() == Some(&"|") && list.contains(&"&&") && !list.contains(&"||")
}

/// The first `tokens`, as far as only `|` and `&&` join their commands and groups.
fn take_and_list<'a>(tokens: &'a [&'a str]) -> &'a [&'a str] {
    let mut depth = 0;
    let mut is_continued = false;
    for (index, token) in tokens.iter().enumerate() {
        match *token {
            _ if index == MAX_LIST_LENGTH => return &[],
            "\n" if is_continued => continue,
            "{" | "(" => depth += 1,
            "}" | ")" if depth > 0 => depth -= 1,
            ";" | ";;" | "\n" | "&" | "||" | "}" | ")" if depth == 0 => return &tokens[..index],
            _ => {}
        }
        is_continued = matches!(*token, "&&" | "|");
    }
    tokens
}

fn stops_reading_early(command: &Command) -> bool {
    runs(command, &["head"])
        || (runs(command, &["grep", "egrep", "fgrep"]) && has_option(command, &['q', 'm', 'l']))
}

/// These end as soon as their reader does. Behind a `cat`, they would wait for the next line.
fn watches_its_reader(command: &Command) -> bool {
    runs(command, &["tail", "journalctl"]) && has_option(command, &['f', 'F'])
}

/// The words of `command`, also those of quoted code such as that of `sh -c`.
fn words(command: &Command) -> impl Iterator<Item = &str> {
    command
        .words
        .iter()
        .flat_map(|word| word.value.split_whitespace())
}

fn runs(command: &Command, programs: &[&str]) -> bool {
    words(command)
        .filter_map(|word| word.rsplit('/').next())
        .any(|name| programs.contains(&name))
}

fn has_option(command: &Command, letters: &[char]) -> bool {
    words(command).any(|word| word.starts_with('-') && word.contains(letters))
}
