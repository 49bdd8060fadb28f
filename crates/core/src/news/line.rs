//! The properties of one line of a log, whichever program wrote it.

/// Parts of words that mark a line as the report of a problem.
const PROBLEM_WORDS: [&str; 21] = [
    "cannot",
    "could not",
    "denied",
    "emerg",
    "error",
    "exception",
    "fail",
    "fatal",
    "giving up",
    "invalid",
    "killed",
    "no space",
    "no such",
    "not found",
    "out of memory",
    "panic",
    "refused",
    "timed out",
    "unable",
    "unreachable",
    "warn",
];
const METHODS: [&str; 7] = ["DELETE", "GET", "HEAD", "OPTIONS", "PATCH", "POST", "PUT"];
/// How the frames of a stack begin in common languages.
const FRAME_STARTS: [&str; 4] = ["at ", "File \"", "from ", "raise "];
/// Parts of the lines that an SSH server prints about its start and the kitchen's own logins.
const LOGIN_PHRASES: [&str; 6] = [
    " port 22.",
    "Accepted password for ",
    "Accepted publickey for ",
    "Disconnected from user ",
    "Received disconnect from ",
    "syslogin_perform_logout",
];
const SHAPE_WORDS: usize = 30;
const SHAPE_LETTERS: usize = 200;
/// A shorter word, or one with fewer digits, would occur in lines about other things.
const ID_LENGTH: usize = 8;
const ID_DIGITS: usize = 3;
const MOST_IDS: usize = 20;

/// Also splits the fields of JSON and of `key=value`.
fn words(line: &str) -> impl Iterator<Item = &str> {
    line.split(|letter: char| letter.is_whitespace() || "\"',={}".contains(letter))
        .filter(|word| !word.is_empty())
}

/// The line without the parts that differ between repetitions: times, ids and addresses.
pub(crate) fn shape(line: &str) -> String {
    let stable: Vec<&str> = words(line)
        .filter(|word| !word.contains(|letter: char| letter.is_ascii_digit()))
        .take(SHAPE_WORDS)
        .collect();
    let shape = if stable.is_empty() {
        let letters = line.chars().filter(|letter| !letter.is_ascii_hexdigit());
        letters.take(SHAPE_LETTERS).collect()
    } else {
        stable.join(" ")
    };
    match find_failed_status(line) {
        Some(status) => format!("{shape} {status}"),
        None => shape,
    }
}

/// The first number that can be the status of a request. A later one is rather its size.
fn find_status(line: &str) -> Option<u16> {
    let mut words = words(line).peekable();
    while let Some(word) = words.next() {
        let number = match word.split_once(':') {
            Some((name, number)) if name.chars().all(char::is_alphabetic) => number,
            _ => word,
        };
        if number.len() == 3
            && let Ok(status @ 200..600) = number.parse()
            && !matches!(words.peek(), Some(&("ms" | "bytes")))
        {
            return Some(status);
        }
    }
    None
}

fn find_failed_status(line: &str) -> Option<u16> {
    find_status(line).filter(|status| *status >= 400)
}

pub(super) fn reports_problem(line: &str) -> bool {
    rate(line) != Severity::None
}

/// The gravest comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Severity {
    Fatal,
    Error,
    Warning,
    None,
}

pub(super) fn rate(line: &str) -> Severity {
    let line = line.to_lowercase();
    let has = |words: &[&str]| words.iter().any(|word| line.contains(word));
    if has(&["emerg", "fatal", "panic"]) {
        Severity::Fatal
    } else if has(&["warn"]) {
        Severity::Warning
    } else if has(&PROBLEM_WORDS) {
        Severity::Error
    } else {
        Severity::None
    }
}

/// For a summary: the `count` of the quoted `lines` that most likely have the cause of the failure with
/// `message`. They keep their order.
pub fn choose_telling<T: AsRef<str>>(
    lines: impl Iterator<Item = T>,
    message: &str,
    count: usize,
) -> Vec<T> {
    let ids = find_ids(message);
    let mut lines: Vec<(usize, T)> = lines.enumerate().collect();
    lines.sort_by_cached_key(|(_, line)| {
        let line = line.as_ref();
        let has_id = ids.iter().any(|id| line.contains(id));
        (!has_id, !line.contains(" | "), rate(line))
    });
    lines.truncate(count);
    lines.sort_by_key(|(position, _)| *position);
    lines.into_iter().map(|(_, line)| line).collect()
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Topic {
    Problem,
    Event,
    /// A request of somebody else that has failed.
    FailedRequest,
    /// A request or a login of the kitchen itself, or any request that has succeeded.
    Poll,
    /// A frame of a stack, or another continuation of the line before.
    Detail,
}

/// `checks` is the text of the kitchen's own checks, which has the paths that they ask for.
pub(super) fn classify(line: &str, checks: &str) -> Topic {
    let is_problem = reports_problem(line);
    let trimmed = line.trim_start();
    if trimmed.len() < line.len()
        && (!is_problem || FRAME_STARTS.iter().any(|start| trimmed.starts_with(start)))
    {
        return Topic::Detail;
    }
    if LOGIN_PHRASES.iter().any(|phrase| line.contains(phrase)) {
        return Topic::Poll;
    }
    let has_method = words(line).any(|word| METHODS.contains(&word));
    let is_own = list_paths(line).any(|path| checks.contains(path));
    // The reason phrase of a status, such as "Internal Server Error", reports nothing more.
    let is_request = match line.split_once(" HTTP/") {
        Some((before, _)) => has_method && !reports_problem(before),
        None => !is_problem && (has_method || words(line).any(is_request_field)),
    };
    match (is_request, find_failed_status(line)) {
        (true, Some(_)) if !is_own => Topic::FailedRequest,
        (true, _) => Topic::Poll,
        (false, _) if is_problem => Topic::Problem,
        (false, _) => Topic::Event,
    }
}

/// Some servers log a request and its response on lines of their own.
fn is_request_field(word: &str) -> bool {
    word.starts_with("url:/") || (word.starts_with("response:") && find_status(word).is_some())
}

/// The paths of URLs, without their queries.
fn list_paths(line: &str) -> impl Iterator<Item = &str> {
    words(line)
        .map(|word| word.strip_prefix("url:").unwrap_or(word))
        .filter(|word| word.starts_with('/'))
        .filter_map(|word| word.split('?').next())
}

/// The words of a failure's message that can name one piece of work, in their order.
pub(crate) fn find_ids(message: &str) -> Vec<String> {
    let mut ids: Vec<String> = Vec::new();
    for word in message.split(|letter: char| !letter.is_ascii_alphanumeric()) {
        let digits = word.bytes().filter(u8::is_ascii_digit).count();
        if word.len() >= ID_LENGTH && digits >= ID_DIGITS && !ids.iter().any(|id| id == word) {
            ids.push(word.into());
        }
        if ids.len() == MOST_IDS {
            break;
        }
    }
    ids
}
