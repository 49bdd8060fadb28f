//! The places at which shell code runs another script.

use std::ops::Range;

use super::lexer::{self, Command, EXPANSION, Word};

/// Code in `sh -c` or `eval` that is nested deeper is not searched.
const MAX_NESTING: usize = 8;

const SHELLS: &[&str] = &[
    "sh", "bash", "dash", "ash", "ksh", "ksh93", "mksh", "zsh", "yash", "posh",
];

const KEYWORDS: &[&str] = &[
    "!", "{", "if", "then", "elif", "else", "while", "until", "do",
];

/// Commands that run their arguments on the same machine.
const WRAPPERS: &[&str] = &[
    "busybox", "command", "doas", "env", "exec", "nice", "nohup", "setsid", "stdbuf", "sudo",
    "time", "timeout", "xargs",
];

pub fn is_shell(program: &str) -> bool {
    SHELLS.contains(&program.rsplit('/').next().unwrap_or_default())
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Usage {
    /// `./check.sh`: the first line chooses the interpreter.
    Execute,
    /// `sh check.sh`
    Interpret,
    /// `. ./check.sh`, `sh < check.sh`, `cat check.sh | sh`: the path does not become `$0`.
    Source,
    /// `bats check.bats`
    Bats,
    /// `load helper` in a test of Bats.
    Load,
}

pub struct Site<'a> {
    pub usage: Usage,
    pub word: &'a Word,
    /// The word as it is written.
    pub written: &'a [u8],
    /// All commands of the code that contains the word.
    pub commands: &'a [Command],
    /// Identifies that code: the offsets of the `sh -c` and `eval` arguments around it.
    pub scope: &'a [usize],
}

/// Calls `visit` for each site of `code`.
pub fn visit(code: &[u8], mut visit: impl FnMut(&Site<'_>)) {
    rewrite(code, b"", &mut |site| {
        visit(site);
        None
    });
}

/// Replaces the word of each site for which `replace` returns a text, and puts `prelude` before the
/// code of each shell that has such a site. Returns `None` if nothing was replaced.
pub fn rewrite(
    code: &[u8],
    prelude: &[u8],
    replace: &mut dyn FnMut(&Site<'_>) -> Option<Vec<u8>>,
) -> Option<Vec<u8>> {
    rewrite_nested(code, prelude, replace, &[])
}

fn rewrite_nested(
    code: &[u8],
    prelude: &[u8],
    replace: &mut dyn FnMut(&Site<'_>) -> Option<Vec<u8>>,
    scope: &[usize],
) -> Option<Vec<u8>> {
    let commands = &lexer::parse(code).commands;
    let mut edits: Vec<(Range<usize>, Vec<u8>)> = Vec::new();
    for (argument, word) in (0..commands.len()).flat_map(|index| arguments(commands, index)) {
        let replacement = match argument {
            Argument::File(usage) => replace(&Site {
                usage,
                word,
                written: &code[word.span.clone()],
                commands,
                scope,
            }),
            Argument::Code if scope.len() < MAX_NESTING && word.is_literal() => {
                let scope = [scope, &[word.span.start]].concat();
                rewrite_nested(word.value.as_bytes(), prelude, replace, &scope)
                    .map(|inner| String::from_utf8_lossy(&inner).into_owned())
                    .map(|inner| shell_words::quote(&inner).as_bytes().to_vec())
            }
            Argument::Code => None,
        };
        edits.extend(replacement.map(|text| (word.span.clone(), text)));
    }
    if edits.is_empty() {
        return None;
    }
    edits.sort_by_key(|(span, _)| span.start);
    let (mut rewritten, mut at) = (prelude.to_vec(), 0);
    for (span, text) in edits {
        // A site inside of a word that is already replaced stays as it is.
        if span.start >= at {
            rewritten.extend_from_slice(&code[at..span.start]);
            rewritten.extend(text);
            at = span.end;
        }
    }
    rewritten.extend_from_slice(&code[at..]);
    Some(rewritten)
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Argument {
    File(Usage),
    /// The text after `sh -c` or `eval`.
    Code,
}

/// The words of the command at `index` that name or contain code.
fn arguments(commands: &[Command], index: usize) -> Vec<(Argument, &Word)> {
    let command = &commands[index];
    let [program, rest @ ..] = unwrapped(command) else {
        return Vec::new();
    };
    let operands = rest.iter().filter(|word| !word.value.starts_with('-'));
    let file = |usage| move |word| (Argument::File(usage), word);
    match program.program() {
        "." | "source" => operands.take(1).map(file(Usage::Source)).collect(),
        "load" => operands.take(1).map(file(Usage::Load)).collect(),
        _ if program.file_name() == "bats" => operands.map(file(Usage::Bats)).collect(),
        "eval" => Vec::from_iter(rest.first().map(|word| (Argument::Code, word))),
        "cat" if is_read_by_shell(command, commands.get(index + 1)) => {
            operands.map(file(Usage::Source)).collect()
        }
        name if is_shell(name) => {
            let input = command.input.as_ref().map(file(Usage::Source));
            Vec::from_iter(shell_argument(rest).or(input))
        }
        _ if program.value.contains(['/', EXPANSION]) => vec![file(Usage::Execute)(program)],
        _ => Vec::new(),
    }
}

/// The code after `sh -c` or `eval`. Any program may start that shell, as `docker exec` does.
pub fn inline_code(command: &Command) -> Option<&Word> {
    if let [program, code] = unwrapped(command)
        && program.value == "eval"
    {
        return Some(code);
    }
    let shell = command
        .words
        .iter()
        .position(|word| is_shell(&word.value))?;
    let (argument, word) = shell_argument(&command.words[shell + 1..])?;
    (argument == Argument::Code).then_some(word)
}

/// The program and its arguments, without the keywords, variables and wrappers before them.
fn unwrapped(command: &Command) -> &[Word] {
    let (mut words, mut wrapper) = (&command.words[..], "");
    while let [word, rest @ ..] = words {
        let value = word.value.as_str();
        let is_name = |name: &str| {
            name.chars()
                .all(|it| it.is_alphanumeric() || "_+[]".contains(it))
        };
        let is_assignment = value.split_once('=').is_some_and(|(name, _)| is_name(name));
        let is_number = value.starts_with(|it: char| it.is_ascii_digit()) && !value.contains('/');
        words = match (wrapper, value) {
            _ if command.is_array => &[],
            ("command", "-v" | "-V") => &[],
            ("sudo" | "doas", "-u" | "-g")
            | ("env", "-u" | "-C")
            | ("timeout", "-s")
            | ("exec", "-a")
            | ("xargs", "-I") => rest.get(1..).unwrap_or_default(),
            // `run` is the wrapper of Bats.
            _ if WRAPPERS.contains(&word.program()) || value == "run" => {
                wrapper = word.program();
                rest
            }
            _ if is_assignment || KEYWORDS.contains(&value) => rest,
            _ if !wrapper.is_empty() && (is_number || value.starts_with('-')) => rest,
            ("timeout", _)
                if value
                    .strip_suffix('s')
                    .unwrap_or(value)
                    .chars()
                    .eq([EXPANSION]) =>
            {
                wrapper = "";
                rest
            }
            _ => break,
        };
    }
    words
}

/// The script or code among the arguments of a shell. Without one, the shell reads its input.
fn shell_argument(arguments: &[Word]) -> Option<(Argument, &Word)> {
    let mut argument = Argument::File(Usage::Interpret);
    let mut words = arguments.iter();
    while let Some(word) = words.next() {
        let Some(flags) = word.value.strip_prefix(['-', '+']) else {
            return Some((argument, word));
        };
        if flags.len() > 1 && flags.starts_with('-') {
            continue;
        }
        if flags.contains('c') {
            argument = Argument::Code;
        } else if flags.contains('s') {
            return None;
        } else if argument != Argument::Code && (flags.contains(['n', '-']) || flags.is_empty()) {
            // Neither `-n` nor `--` can be followed by `-c`.
            argument = Argument::File(Usage::Source);
        }
        if flags.ends_with(['o', 'O']) {
            words.next();
        }
    }
    None
}

/// Whether the output of `command` is code: `command | sh`, `sh -c "$(command)"`, `eval "$(command)"`.
fn is_read_by_shell(command: &Command, next: Option<&Command>) -> bool {
    let Some([program, rest @ ..]) = next.map(unwrapped) else {
        return false;
    };
    let contains_command = |word: &Word| word.span.contains(&command.words[0].span.start);
    if program.value == "eval" {
        return rest.iter().any(contains_command);
    }
    is_shell(&program.value)
        && match shell_argument(rest) {
            Some((argument, word)) => argument == Argument::Code && contains_command(word),
            None => command.is_piped,
        }
}
