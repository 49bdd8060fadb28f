//! The expansions of a POSIX shell that need no process: variables, `~` and `$(pwd)`.

use std::iter::Peekable;
use std::str::Chars;

/// Where a text stands in a command line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Position {
    /// Several arguments.
    Arguments,
    /// One argument. Its blanks are kept, and so are the backslashes of a Windows path.
    Argument,
    /// Between double quotes.
    Quoted,
}

/// Expands texts, and collects what it finds in them.
pub struct Expander<'a> {
    /// The value of `$PWD` and `$(pwd)`.
    directory: &'a str,
    lookup: &'a dyn Fn(&str) -> Option<String>,
    /// Whether a substitution without a value stays as it is written, for a shell in the container.
    pub keeps_unknown: bool,
    /// The values of the variables that were used.
    pub values: Vec<String>,
    /// Whether a variable without a default was not set.
    pub saw_unset: bool,
    /// The first substitution that cannot be made. It stays in the text.
    pub refused: Option<Refused>,
}

#[derive(Debug, PartialEq, Eq)]
pub enum Refused {
    /// The command of `$(…)` or of backticks.
    Command(String),
    /// The content of `${…}`.
    Parameter(String),
}

enum Substituted {
    Value(String),
    /// The text stays as it is written.
    Kept,
}

type Input<'a> = Peekable<Chars<'a>>;

#[derive(Default)]
struct Words {
    finished: Vec<String>,
    current: Option<String>,
}

impl Words {
    fn push(&mut self, character: char) {
        self.current.get_or_insert_default().push(character);
    }

    fn push_str(&mut self, text: &str) {
        self.current.get_or_insert_default().push_str(text);
    }

    /// Adds an unquoted character: a blank ends the word.
    fn push_splitting(&mut self, character: char) {
        if character.is_ascii_whitespace() {
            self.finished.extend(self.current.take());
        } else {
            self.push(character);
        }
    }
}

impl<'a> Expander<'a> {
    pub fn new(directory: &'a str, lookup: &'a dyn Fn(&str) -> Option<String>) -> Self {
        Self {
            directory,
            lookup,
            keeps_unknown: false,
            values: Vec::new(),
            saw_unset: false,
            refused: None,
        }
    }

    /// The expanded text; [`Position::Arguments`] are quoted again. A text with an unclosed quote
    /// is returned as it is.
    pub fn expand(&mut self, text: &str, position: Position) -> String {
        let has_quotes = position == Position::Argument && text.contains(['"', '\'']);
        if !has_quotes && !text.contains(['$', '`', '~']) {
            return text.to_owned();
        }
        match self.split(text, position) {
            Some(words) if position == Position::Arguments => shell_words::join(words),
            Some(words) => words.concat(),
            None => text.to_owned(),
        }
    }

    fn split(&mut self, text: &str, position: Position) -> Option<Vec<String>> {
        let (mut input, mut words) = (text.chars().peekable(), Words::default());
        let mut is_quoted = position == Position::Quoted;
        while let Some(character) = input.next() {
            let splits = position == Position::Arguments && !is_quoted;
            match character {
                '\\' => match input.next_if(|next| splits || is_escapable(*next, position)) {
                    Some('\n') => {}
                    next => words.push(next.unwrap_or('\\')),
                },
                '"' if position != Position::Quoted => {
                    is_quoted = !is_quoted;
                    words.push_str("");
                }
                '\'' if !is_quoted => words.push_str(&take_until(&mut input, None, '\'')?),
                '~' if !is_quoted && words.current.is_none() && ends_tilde(input.peek()) => {
                    let home = (self.lookup)("HOME").or_else(|| (self.lookup)("USERPROFILE"));
                    words.push_str(&home.unwrap_or_else(|| "~".into()));
                }
                '$' | '`' => {
                    let start = input.clone();
                    let Substituted::Value(value) = self.substitute(character, &mut input)? else {
                        let length = start.clone().count() - input.clone().count();
                        words.push(character);
                        words.push_str(&String::from_iter(start.take(length)));
                        continue;
                    };
                    // Unlike in a shell, a project in a directory with a blank works unquoted.
                    if splits && value != self.directory {
                        value.chars().for_each(|it| words.push_splitting(it));
                    } else {
                        words.push_str(&value);
                    }
                }
                _ if splits => words.push_splitting(character),
                _ => words.push(character),
            }
        }
        words.finished.extend(words.current);
        (is_quoted == (position == Position::Quoted)).then_some(words.finished)
    }

    /// The value of the substitution that begins with `first`; none if it is not closed.
    fn substitute(&mut self, first: char, input: &mut Input<'_>) -> Option<Substituted> {
        if first == '`' {
            return Some(self.command(&take_until(input, None, '`')?));
        }
        Some(match input.next_if(|next| matches!(next, '(' | '{')) {
            Some('(') => self.command(&take_until(input, Some('('), ')')?),
            Some(_) => self.parameter(&take_until(input, Some('{'), '}')?),
            None => match take_name(input) {
                name if name.is_empty() => Substituted::Kept,
                name => self.parameter(&name),
            },
        })
    }

    fn command(&mut self, command: &str) -> Substituted {
        if command.trim() == "pwd" {
            return Substituted::Value(self.directory.to_owned());
        }
        self.refuse(Refused::Command(command.into()))
    }

    fn refuse(&mut self, refused: Refused) -> Substituted {
        if !self.keeps_unknown {
            self.refused.get_or_insert(refused);
        }
        Substituted::Kept
    }

    /// Expands `NAME`, `NAME-default` or `NAME:-default`.
    fn parameter(&mut self, text: &str) -> Substituted {
        let name = take_name(&mut text.chars().peekable());
        let rest = &text[name.len()..];
        let default = rest.strip_prefix(":-").or_else(|| rest.strip_prefix('-'));
        if name.is_empty() || (default.is_none() && !rest.is_empty()) {
            return self.refuse(Refused::Parameter(text.into()));
        }
        if name == "PWD" {
            return Substituted::Value(self.directory.to_owned());
        }
        let value = (self.lookup)(&name).filter(|it| !(it.is_empty() && rest.starts_with(':')));
        let is_unset = value.is_none() && default.is_none();
        if is_unset && self.keeps_unknown {
            return Substituted::Kept;
        }
        self.values.push(value.clone().unwrap_or_default());
        self.saw_unset |= is_unset;
        let value =
            value.unwrap_or_else(|| self.expand(default.unwrap_or_default(), Position::Argument));
        Substituted::Value(value)
    }
}

fn is_escapable(character: char, position: Position) -> bool {
    match position {
        Position::Argument => "$`\"' ".contains(character),
        Position::Arguments | Position::Quoted => "$`\"\\\n".contains(character),
    }
}

fn ends_tilde(next: Option<&char>) -> bool {
    next.is_none_or(|next| "/: ".contains(*next))
}

fn take_name(input: &mut Input<'_>) -> String {
    let mut name = String::new();
    while let Some(next) = input.next_if(|next| {
        next.is_ascii_alphabetic() || *next == '_' || (next.is_ascii_digit() && !name.is_empty())
    }) {
        name.push(next);
    }
    name
}

/// Takes the text up to the matching `close`; none if there is none.
fn take_until(input: &mut Input<'_>, open: Option<char>, close: char) -> Option<String> {
    let (mut text, mut depth) = (String::new(), 0_usize);
    loop {
        match input.next()? {
            next if next == close && depth == 0 => return Some(text),
            next => {
                depth = depth + usize::from(Some(next) == open) - usize::from(next == close);
                text.push(next);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Position::{Argument, Arguments, Quoted};
    use super::*;

    fn lookup(name: &str) -> Option<String> {
        let variables = [
            ("HOME", "/home/me"),
            ("TWO", "-a -b"),
            ("EMPTY", ""),
            ("RAW", "$HOME'"),
        ];
        let found = variables.into_iter().find(|(known, _)| *known == name);
        found.map(|(_, value)| value.into())
    }

    #[test]
    fn single_values_are_expanded_without_splitting() {
        for (text, position, expected) in [
            ("$(pwd):/p", Argument, "/my project:/p"),
            ("\"`pwd`\"/a:${PWD}", Argument, "/my project/a:/my project"),
            ("~/.ssh:/~/x", Argument, "/home/me/.ssh:/~/x"),
            ("'$HOME' \\$HOME", Argument, "$HOME $HOME"),
            (
                "${EMPTY:-$HOME}|${EMPTY-x}|${NO-y}",
                Argument,
                "/home/me||y",
            ),
            ("C:\\a\\$:/o'b", Argument, "C:\\a\\$:/o'b"),
            (
                "~/'$TWO' \"$RAW\" 5$ $1",
                Quoted,
                "~/'-a -b' \"$HOME'\" 5$ $1",
            ),
        ] {
            let mut expander = Expander::new("/my project", &lookup);
            assert_eq!(expander.expand(text, position), expected, "{text}");
            assert!(!expander.saw_unset && expander.refused.is_none(), "{text}");
        }
    }

    #[test]
    fn arguments_are_split_after_expansion() {
        let mut expander = Expander::new("/my project", &lookup);
        let text = "-v $PWD:/p $TWO \"$TWO\" $NO '' '$(date)' $RAW";
        let words = shell_words::split(&expander.expand(text, Arguments)).unwrap();
        let expected = [
            "-v",
            "/my project:/p",
            "-a",
            "-b",
            "-a -b",
            "",
            "$(date)",
            "$HOME'",
        ];
        assert_eq!(words, expected);
        assert!(expander.saw_unset && expander.refused.is_none());
    }

    #[test]
    fn substitutions_without_a_value_can_stay() {
        let mut expander = Expander::new("/p", &lookup);
        expander.keeps_unknown = true;
        let text = r#"sh -c "echo $n ${n} ${n%x} $(date +%s) `id` $$ \$HOME $HOME ${n:-1} $(pwd)""#;
        let words = shell_words::split(&expander.expand(text, Arguments)).unwrap();
        let expected = "echo $n ${n} ${n%x} $(date +%s) `id` $$ $HOME /home/me 1 /p";
        assert_eq!(words, ["sh", "-c", expected]);
        assert_eq!(expander.expand("pa$word", Quoted), "pa$word");
        assert!(!expander.saw_unset && expander.refused.is_none());
    }

    #[test]
    fn other_substitutions_are_refused() {
        for (text, refused) in [
            (
                "$(dirname $(pwd)):/p",
                Refused::Command("dirname $(pwd)".into()),
            ),
            ("`id -u`", Refused::Command("id -u".into())),
            ("${HOME%/*}", Refused::Parameter("HOME%/*".into())),
        ] {
            let mut expander = Expander::new("/", &lookup);
            expander.expand(text, Argument);
            assert_eq!(expander.refused, Some(refused));
        }
    }
}
