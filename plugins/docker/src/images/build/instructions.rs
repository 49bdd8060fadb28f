//! Splits a Dockerfile into instructions, as far as the choice of a builder and the labels need it.
//! Errors in the file are left to the builder.

use std::ops::Range;

#[derive(Debug, PartialEq, Eq)]
pub struct Instruction {
    /// In capitals.
    pub keyword: String,
    /// The leading words that begin with `--`.
    pub flags: Vec<String>,
    /// The other words, with their quotes.
    pub words: Vec<String>,
    pub has_heredoc: bool,
    /// Its lines in the file, with heredocs.
    pub span: Range<usize>,
}

impl Instruction {
    /// The values of the flags `--NAME=VALUE`.
    pub fn flag_values<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        let flags = self.flags.iter();
        flags.filter_map(move |flag| flag[2..].strip_prefix(name)?.strip_prefix('='))
    }
}

/// The value of an option in `type=cache,target=/c`; empty for an option without one.
pub fn mount_option<'a>(mount: &'a str, name: &str) -> Option<&'a str> {
    mount.split(',').find_map(|option| {
        let option = option.trim_matches(['"', '\'']);
        let (key, value) = option.split_once('=').unwrap_or((option, ""));
        key.eq_ignore_ascii_case(name)
            .then(|| value.trim_matches(['"', '\'']))
    })
}

/// The value of a parser directive such as `# syntax=…`. Directives stand above all else.
pub fn directive<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    let lines = text.lines();
    let lines = lines.skip_while(|line| line.starts_with("#!"));
    let mut directives = lines.map_while(|line| line.trim().strip_prefix('#')?.split_once('='));
    let found = directives.find(|(key, _)| key.trim().eq_ignore_ascii_case(name));
    found.and_then(|(_, value)| value.split_whitespace().next())
}

pub fn parse(text: &str) -> Vec<Instruction> {
    let escape = directive(text, "escape").and_then(|it| it.chars().next());
    let escape = escape.unwrap_or('\\');
    let mut instructions = Vec::new();
    let (mut joined, mut start, mut end) = (String::new(), 0, 0);
    while let Some(raw) = text[end..].split_inclusive('\n').next() {
        if joined.is_empty() {
            start = end;
        }
        end += raw.len();
        let line = raw.trim_end();
        if line.is_empty() || line.trim_start().starts_with('#') {
            continue;
        }
        let continued = line.strip_suffix(escape).filter(|it| !it.ends_with(escape));
        joined.push_str(continued.unwrap_or(line));
        if continued.is_some() {
            continue;
        }
        let mut words = split_words(&std::mem::take(&mut joined)).into_iter();
        let keyword = words.next().unwrap_or_default().to_ascii_uppercase();
        let mut flags: Vec<String> = words.collect();
        let words = flags.split_off(flags.iter().take_while(|it| it.starts_with("--")).count());
        let mut bodies = 0;
        if ["RUN", "COPY", "ADD", "ONBUILD"].contains(&keyword.as_str()) {
            bodies = heredocs_length(&words, &text[end..]);
        }
        end += bodies;
        instructions.push(Instruction {
            keyword,
            flags,
            words,
            has_heredoc: bodies > 0,
            span: start..end,
        });
    }
    instructions
}

/// Splits at blanks outside of quotes.
fn split_words(line: &str) -> Vec<String> {
    let (mut quote, mut is_escaped) = (None, false);
    let words = line.split(|c: char| {
        match c {
            _ if std::mem::take(&mut is_escaped) => {}
            '\\' if quote != Some('\'') => is_escaped = true,
            _ if quote == Some(c) => quote = None,
            '"' | '\'' if quote.is_none() => quote = Some(c),
            _ => return quote.is_none() && c.is_whitespace(),
        }
        false
    });
    let words = words.filter(|word| !word.is_empty());
    words.map(String::from).collect()
}

/// The bytes of `rest` that are heredocs of these words. Without a closing line, `<<` is taken for
/// something else, such as a shift.
fn heredocs_length(words: &[String], rest: &str) -> usize {
    let mut length = 0;
    for (index, word) in words.iter().enumerate() {
        let operator = word.trim_start_matches(|c: char| c.is_ascii_digit());
        let Some(opening) = operator.strip_prefix("<<").filter(|it| !it.contains('<')) else {
            continue;
        };
        let name = match opening.strip_prefix('-').unwrap_or(opening) {
            "" => words.get(index + 1).map_or("<<", String::as_str),
            name => name,
        };
        let name = name.replace(['"', '\'', '\\'], "");
        let mut read = length;
        for raw in rest[length..].split_inclusive('\n') {
            read += raw.len();
            let mut line = raw.trim_end_matches(['\n', '\r']);
            if opening.starts_with('-') {
                line = line.trim_start_matches('\t');
            }
            if line == name {
                length = read;
                break;
            }
        }
    }
    length
}
