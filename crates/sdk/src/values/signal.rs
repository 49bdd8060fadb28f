//! Signals, by name or by their number on Linux.

use super::error::ParseError;

/// From signal 1 on.
const NAMES: [&str; 31] = [
    "HUP", "INT", "QUIT", "ILL", "TRAP", "ABRT", "BUS", "FPE", "KILL", "USR1", "SEGV", "USR2",
    "PIPE", "ALRM", "TERM", "STKFLT", "CHLD", "CONT", "STOP", "TSTP", "TTIN", "TTOU", "URG",
    "XCPU", "XFSZ", "VTALRM", "PROF", "WINCH", "IO", "PWR", "SYS",
];
const ALIASES: [(&str, &str); 3] = [("IOT", "ABRT"), ("CLD", "CHLD"), ("POLL", "IO")];
const RTMIN: u8 = 34;
const RTMAX: u8 = 64;

/// The name that `kill -l` prints, such as `TERM`, for `SIGTERM`, `sigterm`, `term`, `15` or `-15`.
pub fn parse_signal(text: &str) -> Result<String, ParseError> {
    let word = text.trim().to_ascii_uppercase();
    let word = word.strip_prefix('-').unwrap_or(&word);
    let number =
        (word.parse().ok()).or_else(|| number_of(word.strip_prefix("SIG").unwrap_or(word)));
    number
        .and_then(name_of)
        .ok_or_else(|| ParseError::new(text, "a signal such as `TERM`, `SIGKILL` or `15`", None))
}

fn number_of(name: &str) -> Option<u8> {
    let is_real_time = |number: &u8| (RTMIN..=RTMAX).contains(number);
    if let Some(offset) = name.strip_prefix("RTMIN+") {
        return RTMIN.checked_add(offset.parse().ok()?).filter(is_real_time);
    }
    if let Some(offset) = name.strip_prefix("RTMAX-") {
        return RTMAX.checked_sub(offset.parse().ok()?).filter(is_real_time);
    }
    let alias = ALIASES.iter().find(|(alias, _)| *alias == name);
    match alias.map_or(name, |(_, usual)| *usual) {
        "RTMIN" => Some(RTMIN),
        "RTMAX" => Some(RTMAX),
        name => (1..).zip(NAMES).find(|it| it.1 == name).map(|it| it.0),
    }
}

fn name_of(number: u8) -> Option<String> {
    match number {
        1..=31 => Some(NAMES[usize::from(number - 1)].into()),
        RTMIN => Some("RTMIN".into()),
        35..=49 => Some(format!("RTMIN+{}", number - RTMIN)),
        50..=63 => Some(format!("RTMAX-{}", RTMAX - number)),
        RTMAX => Some("RTMAX".into()),
        _ => None,
    }
}
