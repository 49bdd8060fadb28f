//! The failures at the end of a run. The last screen of the output must be enough to name their cause.

use std::collections::{HashMap, HashSet};

use banquet_core::news::choose_telling;
use banquet_core::plan::and_more;
use banquet_core::verdict::progress::{Failed, Progress, Subject};
use banquet_core::verdict::text::action_title;

use crate::report::groups::group_by;
use crate::report::lines::details::{first_failed_test, quotes_test, repeats_reason};
use crate::report::lines::line::{Level, Line, word};
use crate::report::lines::text::{SHORT, capital, count_of, path, safe};

/// With the last words of the run, so many lines fill a screen of 40. More get a digest at their end.
const SCREEN: usize = 33;
/// The most failures in the digest.
const DIGESTED: usize = 5;
/// The most quoted log lines of a failure in the digest.
const DIGESTED_QUOTES: usize = 2;
/// The most characters of a line in the digest.
const DIGEST_WIDTH: usize = 200;
/// Of the members that have failed in the same way, so many are named and give their hints.
const NAMED_MEMBERS: usize = 4;

const NO_TERMINAL: &str = "Unlike in Test Kitchen, commands on the instance have no terminal. \
                           `transport: {name: ssh, request_pty: true}` gives them one.";

/// Where all that was said can be read.
#[derive(Clone, Copy, Debug)]
pub enum More<'a> {
    /// In the log files of this run.
    Logs,
    /// There too, and the output of the failed step is just above.
    Above,
    /// In its record alone: the log files ended early, or are those of later runs.
    Record {
        program: &'a str,
    },
    Nowhere,
}

/// The texts of one failure, as lines.
struct Account<'a> {
    subject: &'a Subject,
    failed: &'a Failed,
    /// The instance and the suite of its member, and the platforms of its combination.
    names: Vec<&'a str>,
    /// The reason of its first failed test, unless the message has that.
    test: Vec<String>,
    output: Vec<&'a str>,
}

/// What failed: message, hints, last output, where there is more. Members that have failed in the same way share that.
pub fn describe(progress: &Progress, more: More<'_>) -> Vec<Line> {
    let subjects = progress.subjects.iter();
    let accounts = subjects.flat_map(|subject| list_accounts(progress, subject));
    let groups = group_by(accounts, |account| (account.family(), account.shape()));
    let mut lines = Vec::new();
    let mut add = |account: &Account<'_>, texts: Vec<String>| {
        let place = &account.failed.place;
        lines.extend(texts.iter().map(|text| word(Level::Error, place, text)));
        lines.len()
    };
    let mut length = 0;
    for group in &groups {
        length = add(&group[0], describe_group(progress, group, more));
    }
    if length > SCREEN {
        let heading = match groups.len() {
            ..=DIGESTED => "In short:".into(),
            all => format!(
                "In short, the first {DIGESTED} of {}:",
                count_of(all, "failure")
            ),
        };
        add(&groups[0][0], vec![heading]);
        for group in groups.iter().take(DIGESTED) {
            add(&group[0], group[0].digest());
        }
    }
    lines
}

fn list_accounts<'a>(progress: &'a Progress, subject: &'a Subject) -> Vec<Account<'a>> {
    let suites: HashMap<&String, &String> = subject.members.iter().zip(&subject.suites).collect();
    let accounts = subject.failures.iter().map(|failed| {
        let instance = failed.place.instance.as_ref();
        let suite = instance.and_then(|instance| suites.get(instance).copied());
        let platforms = subject.combination.iter().map(|choice| &choice.platform);
        let names = instance.into_iter().chain(suite).chain(platforms);
        Account::new(
            progress,
            subject,
            failed,
            names.map(String::as_str).collect(),
        )
    });
    accounts.collect()
}

fn describe_group(progress: &Progress, group: &[Account<'_>], more: More<'_>) -> Vec<String> {
    let first = &group[0];
    let failed = first.failed;
    let (named, others) = group.split_at(group.len().min(NAMED_MEMBERS));
    let mut lines = vec![first.title()];
    lines.extend(failed.failure.message.lines().map(indent));
    lines.extend(first.test.iter().map(|line| indent(line)));
    if group.len() > 1 {
        let places: Vec<String> = named[1..].iter().map(Account::describe_place).collect();
        lines.push(format!(
            "  The same happened {}{}.",
            places.join(", "),
            and_more(others.len())
        ));
    }
    lines.extend(merge_hints(named).into_iter().map(indent));
    if failed.place.step.is_empty() && first.output.iter().any(|line| asks_for_terminal(line)) {
        lines.push(indent(NO_TERMINAL));
    }
    let has_output = first.output.iter().any(|line| !line.trim().is_empty());
    if has_output && !matches!(more, More::Above) {
        lines.push("  Last output:".into());
        let output = first.output.iter();
        lines.extend(output.map(|line| indent(&indent(&safe(line, false)))));
    }
    let log = failed.place.instance.as_ref();
    let log = log.unwrap_or(&first.subject.name);
    lines.extend(match more {
        More::Logs | More::Above => Some(format!(
            "Please see .kitchen/logs/{log}.log for more details"
        )),
        More::Record { program } => Some(format!(
            "Please see `{program} report {:.SHORT$} -f html -o report.html` for more details",
            progress.run.id
        )),
        More::Nowhere => None,
    });
    lines
}

/// All hints of the first account, and what the others add to them.
fn merge_hints<'a>(accounts: &[Account<'a>]) -> Vec<&'a str> {
    let mut known = HashSet::new();
    let mut lines = Vec::new();
    for account in accounts {
        let shapes = |line: &str| [shape(line, &[]), shape(line, &account.names)];
        let mut heading = None;
        for line in account.hints() {
            let is_new = !shapes(line).iter().any(|shape| known.contains(shape));
            if !line.starts_with(' ') {
                heading = (!is_new && line.ends_with(':')).then_some(line);
            }
            if is_new {
                lines.extend(heading.take());
                lines.push(line);
            }
        }
        known.extend(account.hints().flat_map(shapes));
    }
    lines
}

impl<'a> Account<'a> {
    fn new(
        progress: &'a Progress,
        subject: &'a Subject,
        failed: &'a Failed,
        names: Vec<&'a str>,
    ) -> Self {
        let case = first_failed_test(subject, failed);
        let reason = case.and_then(|case| case.message.as_deref());
        let mut test = Vec::new();
        if let Some((case, text)) = case.zip(reason)
            && !quotes_test(&failed.failure.message, &case.name, reason)
        {
            test.extend(format!("{}: {text}", case.name).lines().map(String::from));
        }
        let mut output = progress.last_output(failed);
        output.retain(|line| !reason.is_some_and(|reason| repeats_reason(line, reason)));
        Self {
            subject,
            failed,
            names,
            test,
            output,
        }
    }

    fn hints(&self) -> impl Iterator<Item = &'a str> + use<'a> {
        let hints = self.failed.failure.hints.iter();
        hints.flat_map(|hint| hint.lines())
    }

    /// Failures are grouped within a cluster, and across the combinations of a multisuite.
    fn family(&self) -> (&'a str, bool) {
        if self.subject.combination.is_empty() {
            (&self.subject.name, false)
        } else {
            (&self.subject.suite, true)
        }
    }

    /// It is the same for members that have failed in the same way.
    fn shape(&self) -> Vec<String> {
        let texts = [&self.failed.what, &self.failed.failure.message].into_iter();
        let texts = texts.chain(&self.test).map(String::as_str);
        let texts = texts.chain(self.output.iter().copied());
        texts.map(|text| shape(text, &self.names)).collect()
    }

    fn title(&self) -> String {
        let what = capital(action_title(&self.failed.what));
        let cluster = &self.subject.name;
        let place = &self.failed.place;
        let step = match &place.step[..] {
            [] => String::new(),
            step => format!(" in step {} of {cluster}", path(step)),
        };
        match &place.instance {
            Some(instance) => format!("{what} failed on instance <{instance}>{step}:"),
            None if step.is_empty() => format!("{what} failed on <{cluster}>:"),
            None => format!("{what} failed{step}:"),
        }
    }

    fn describe_place(&self) -> String {
        match &self.failed.place.instance {
            Some(instance) => format!("on <{instance}>"),
            None if !self.subject.combination.is_empty() => format!("in {}", self.subject.name),
            None => format!("in step {}", path(&self.failed.place.step)),
        }
    }

    /// The title, and the lines that most likely have the cause.
    fn digest(&self) -> Vec<String> {
        let has_text = |line: &&str| !line.trim().is_empty();
        let mut reason = self.failed.failure.message.lines().filter(has_text);
        let first = reason.next();
        // A traceback ends with its error.
        let test = self.test.iter().map(String::as_str);
        let last = reason.chain(test).rfind(has_text);
        let quotes = self.hints().filter(|line| line.contains(" | "));
        let output = self.output.iter().copied().rfind(has_text);
        let chosen = first
            .into_iter()
            .chain(last)
            .chain(choose_telling(
                quotes,
                &self.failed.failure.message,
                DIGESTED_QUOTES,
            ))
            .chain(output);
        let mut lines = vec![indent(&self.title())];
        for line in chosen {
            let line = safe(line.trim(), false);
            let line = console::truncate_str(&line, DIGEST_WIDTH, "…");
            lines.push(format!("    {line}"));
        }
        lines
    }
}

/// `text` without `names`, and without the times and addresses by which equal failures differ.
fn shape(text: &str, names: &[&str]) -> String {
    let is_separator = |letter: char| !letter.is_alphanumeric() && !"-_.:".contains(letter);
    let words = text.split(is_separator).map(|word| {
        let word = word.trim_end_matches(['.', ':']);
        let is_measured =
            word.contains(['.', ':']) && word.starts_with(|letter: char| letter.is_ascii_digit());
        if is_measured || names.contains(&word) {
            "*"
        } else {
            word
        }
    });
    words.collect::<Vec<_>>().join(" ")
}

fn indent(text: &str) -> String {
    format!("  {text}").trim_end().to_owned()
}

/// Recognises the complaints of common programs, such as `tty`, `su`, `sudo`, `screen` and `docker`.
fn asks_for_terminal(line: &str) -> bool {
    const COMPLAINTS: [&str; 6] = [
        "not a tty",
        "not a terminal",
        "must have a tty",
        "run from a terminal",
        "connected to a terminal",
        "/dev/tty: no such device",
    ];
    let line = line.to_lowercase();
    COMPLAINTS.iter().any(|complaint| line.contains(complaint))
}
