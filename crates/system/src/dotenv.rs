//! Reads files of variables, in the dialect that Compose and shells have in common.
//!
//! The masker also gives it scripts and files with mistakes, so it skips each line that is not an
//! assignment. The crates for this format refuse such files, and values with blanks that Compose accepts.

use std::collections::BTreeMap;

/// A value that repeats earlier ones could otherwise double in each line.
const LONGEST_VALUE: usize = 1 << 20;

/// Returns the value of a variable.
pub type Lookup<'a> = &'a dyn Fn(&str) -> Option<String>;

/// The assignments of `text` in their order. In a reference, `outer` wins over earlier lines.
pub fn parse(text: &str, outer: Lookup<'_>) -> Vec<(String, String)> {
    let mut assignments = Vec::new();
    let mut known: BTreeMap<&str, String> = BTreeMap::new();
    let mut rest = text.trim_start_matches('\u{feff}');
    while !rest.is_empty() {
        if let Some((name, after_name)) = split_name(rest) {
            let lookup = |name: &str| outer(name).or_else(|| known.get(name).cloned());
            let (value, after_value) = split_value(after_name, &lookup);
            known.insert(name, value.clone());
            assignments.push((name.to_owned(), value));
            rest = after_value;
        }
        rest = rest.split_once('\n').map_or("", |(_, next)| next);
    }
    assignments
}

/// The names and defaults of references such as `${NAME:-default}`.
pub fn find_defaults(text: &str) -> impl Iterator<Item = (&str, &str)> {
    text.split("${").skip(1).filter_map(|rest| {
        let (reference, _) = rest.split_once('}')?;
        let (name, modifier) = split_word(reference);
        let default = modifier.trim_start_matches(':').strip_prefix(['-', '='])?;
        Some((name, default))
    })
}

fn split_word(text: &str) -> (&str, &str) {
    let end = text.find(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
    text.split_at(end.unwrap_or(text.len()))
}

fn skip_blanks(text: &str) -> &str {
    text.trim_start_matches([' ', '\t'])
}

fn split_name(text: &str) -> Option<(&str, &str)> {
    let text = skip_blanks(text);
    let text = text.strip_prefix("export ").map_or(text, skip_blanks);
    let is_in_name = |letter: char| letter.is_alphanumeric() || "_.-".contains(letter);
    let (name, rest) = text.split_at(text.find(|letter| !is_in_name(letter))?);
    let value = skip_blanks(rest).strip_prefix(['=', ':'])?;
    (!name.is_empty()).then(|| (name, skip_blanks(value)))
}

fn split_value<'a>(text: &'a str, lookup: Lookup<'_>) -> (String, &'a str) {
    if let Some(literal) = split_quoted(text, '\'') {
        return literal;
    }
    if let Some((value, rest)) = split_quoted(text, '"') {
        return (expand(&value, lookup), rest);
    }
    let (line, rest) = text.split_at(text.find('\n').unwrap_or(text.len()));
    let value = line.split_once(" #").map_or(line, |(value, _)| value);
    (expand(value.trim_end(), lookup), rest)
}

fn split_quoted(text: &str, quote: char) -> Option<(String, &str)> {
    let mut letters = text.strip_prefix(quote)?.chars();
    let mut value = String::new();
    loop {
        match letters.next()? {
            letter if letter == quote => return Some((value, letters.as_str())),
            '\\' => match (quote, letters.next()?) {
                ('"', 'n') => value.push('\n'),
                ('"', 'r') => value.push('\r'),
                ('"', 't') => value.push('\t'),
                ('"', '\\') => value.push('\\'),
                ('"', '$') => value.push_str("$$"),
                (_, letter) if letter == quote => value.push(quote),
                (_, letter) => value.extend(['\\', letter]),
            },
            letter => value.push(letter),
        }
    }
}

fn expand(text: &str, lookup: Lookup<'_>) -> String {
    let mut result = String::new();
    // Where the references that are still open begin in `result`.
    let mut open = Vec::new();
    let mut rest = text;
    while let Some(letter) = rest.chars().next()
        && result.len() < LONGEST_VALUE
    {
        rest = &rest[letter.len_utf8()..];
        match (letter, rest.chars().next()) {
            ('$', Some('$')) => {
                result.push('$');
                rest = &rest[1..];
            }
            ('$', Some('{')) => {
                open.push(result.len());
                rest = &rest[1..];
            }
            ('$', Some('a'..='z' | 'A'..='Z' | '_')) => {
                let (name, after_name) = split_word(rest);
                result.extend(lookup(name));
                rest = after_name;
            }
            ('}', _) if !open.is_empty() => {
                let reference = result.split_off(open.pop().unwrap_or_default());
                result.push_str(&resolve_reference(&reference, lookup));
            }
            _ => result.push(letter),
        }
    }
    result
}

/// `reference` is the text between the braces.
fn resolve_reference(reference: &str, lookup: Lookup<'_>) -> String {
    let (name, modifier) = split_word(reference);
    let value = lookup(name).filter(|value| !(value.is_empty() && modifier.starts_with(':')));
    match (modifier.trim_start_matches(':').split_at_checked(1), value) {
        (Some(("-", text)), None) | (Some(("+", text)), Some(_)) => text.to_owned(),
        (_, value) => value.unwrap_or_default(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_quotes_comments_and_references() {
        let outer = |name: &str| (name == "OUTER").then(|| "out".to_owned());
        for (text, expected) in [
            ("\u{feff}export A = two words # remark\r\n", "two words"),
            ("not an assignment\nA: a#b", "a#b"),
            ("A='$OUTER\nB=\\n' # remark", "$OUTER\nB=\\n"),
            (r#"A="\"$OUTER\"\n\$x""#, "\"out\"\n$x"),
            ("A=\"never closed", "\"never closed"),
            ("B=b\nOUTER=lost\nA=${C:-${B}/$OUTER}$$1}", "b/out$1}"),
            ("B=\nA=${B-unset}${B:-empty}${OUTER:+set}", "emptyset"),
        ] {
            let last = parse(text, &outer).pop().unwrap();
            assert_eq!(last, ("A".into(), expected.into()), "{text}");
        }
    }

    #[test]
    fn value_that_doubles_is_cut_off() {
        let text = format!("A=a\n{}", "A=$A$A\n".repeat(40));
        let (_, value) = parse(&text, &|_| None).pop().unwrap();
        assert!(value.len() <= 2 * LONGEST_VALUE);
    }
}
