//! Splits shell code into simple commands and words. It accepts any input, and checks no syntax.

use std::ops::Range;

use super::pipe_parts::PipeParts;

/// Stands in [`Word::value`] for a variable or for the output of a command.
pub const EXPANSION: char = '\0';

/// Substitutions that are nested deeper are read as plain text.
const MAX_NESTING: usize = 64;

#[derive(Clone, Debug)]
pub struct Word {
    pub span: Range<usize>,
    /// The word without its quotes.
    pub value: String,
}

impl Word {
    pub fn is_literal(&self) -> bool {
        !self.value.contains(EXPANSION)
    }

    /// The name of a program of the system, or the whole path of any other.
    pub fn program(&self) -> &str {
        let mut directories = ["/bin/", "/usr/bin/", "/usr/local/bin/"].into_iter();
        let name = directories.find_map(|it| self.value.strip_prefix(it));
        name.unwrap_or(&self.value)
    }

    /// The text after the last slash.
    pub fn file_name(&self) -> &str {
        self.value.rsplit('/').next().unwrap_or_default()
    }
}

#[derive(Debug, Default)]
pub struct Command {
    pub words: Vec<Word>,
    /// The file after `<`.
    pub input: Option<Word>,
    /// Whether `|` follows.
    pub is_piped: bool,
    /// Whether the words are the items of an array, and so are not run.
    pub is_array: bool,
}

#[derive(Debug, Default)]
pub struct Parsed {
    /// A command comes after those that are substituted into it.
    pub commands: Vec<Command>,
    /// Quoted texts, and here-documents that start after a plain LF.
    pub verbatim: Vec<Range<usize>>,
    /// The words and operators in order, without redirections, patterns of `case`, and the commands
    /// that are substituted into words.
    pub tokens: Vec<Range<usize>>,
    /// The commands before a `|`, with their redirections.
    pub pipe_writers: Vec<Range<usize>>,
}

pub fn parse(code: &[u8]) -> Parsed {
    let mut lexer = Lexer {
        code,
        at: 0,
        depth: 0,
        delimiters: Vec::new(),
        parsed: Parsed::default(),
    };
    lexer.read_list(None);
    lexer.parsed
}

struct Lexer<'a> {
    code: &'a [u8],
    at: usize,
    depth: usize,
    /// Delimiters of the here-documents that start on the next line.
    delimiters: Vec<String>,
    parsed: Parsed,
}

impl Lexer<'_> {
    fn peek(&self) -> Option<u8> {
        self.code.get(self.at).copied()
    }

    fn next(&mut self) -> Option<u8> {
        self.peek().inspect(|_| self.at += 1)
    }

    fn eat(&mut self, text: &str) -> bool {
        let is_next = self.code[self.at..].starts_with(text.as_bytes());
        self.at += if is_next { text.len() } else { 0 };
        is_next
    }

    fn skip_while(&mut self, matches: impl Fn(u8) -> bool) {
        while self.peek().is_some_and(&matches) {
            self.at += 1;
        }
    }

    /// Skips to the end of `depth` open brackets.
    fn skip_brackets(&mut self, open: u8, close: u8, mut depth: usize) {
        while depth > 0
            && let Some(byte) = self.next()
        {
            depth = depth + usize::from(byte == open) - usize::from(byte == close);
        }
    }

    /// Reads commands up to and including `end`.
    fn read_list(&mut self, end: Option<u8>) {
        if self.depth == MAX_NESTING {
            return;
        }
        self.depth += 1;
        let (mut command, mut in_pattern) = (Command::default(), false);
        let mut parts = PipeParts::default();
        while let Some(byte) = self.peek() {
            let (start, token_count) = (self.at, self.parsed.tokens.len());
            match byte {
                b' ' | b'\t' | b'\r' => self.at += 1,
                b'\\' if self.eat("\\\n") => {}
                b'#' => self.skip_while(|it| it != b'\n'),
                b'(' | b'|' | b')' if in_pattern => {
                    in_pattern = byte != b')';
                    self.at += 1;
                }
                _ if Some(byte) == end => {
                    self.at += 1;
                    self.parsed.tokens.push(start..self.at);
                    break;
                }
                b'(' if self.eat("((") => {
                    parts.begin(start);
                    self.skip_brackets(b'(', b')', 2);
                    self.parsed.tokens.push(start..self.at);
                }
                b'<' | b'>' => {
                    parts.begin(start);
                    self.read_redirection(&mut command, end);
                    self.parsed.tokens.truncate(token_count);
                }
                b'\n' | b';' | b'&' | b'|' | b'(' | b')' => {
                    if self.eat(";;&") || self.eat(";;") || self.eat(";&") {
                        in_pattern = true;
                    } else if !self.eat("||") && !self.eat("&&") {
                        command.is_piped = byte == b'|';
                        self.at += 1;
                    }
                    if !self.code[start..].starts_with(b"&>") {
                        self.parsed.tokens.push(start..self.at);
                    }
                    self.end_pipe_part(&mut parts, start);
                    self.finish(std::mem::take(&mut command));
                    match byte {
                        b'\n' => self.skip_here_documents(),
                        b'(' => self.read_parentheses(&mut parts, start),
                        _ => {}
                    }
                }
                _ => {
                    let word = self.read_word(end);
                    let is_descriptor = matches!(self.peek(), Some(b'<' | b'>'))
                        && word.value.bytes().all(|it| it.is_ascii_digit());
                    self.parsed.tokens.truncate(token_count);
                    if !is_descriptor && (!in_pattern || word.value == "esac") {
                        parts.add_word(&self.code[start..self.at], start);
                        self.parsed.tokens.push(start..self.at);
                    }
                    if is_descriptor {
                        parts.begin(start);
                    }
                    if in_pattern {
                        in_pattern = word.value != "esac";
                    } else if word.value == "in"
                        && matches!(&command.words[..], [.., case, _] if case.value == "case")
                    {
                        in_pattern = true;
                        parts.end();
                        command = Command::default();
                    } else if !is_descriptor {
                        command.words.push(word);
                    }
                }
            }
        }
        self.finish(command);
        self.depth -= 1;
    }

    /// Takes the operator that was just read from `start`.
    fn end_pipe_part(&mut self, parts: &mut PipeParts, start: usize) {
        let rest = &self.code[start..];
        if rest.starts_with(b"(") || rest.starts_with(b"&>") {
            return;
        }
        let is_pipe = &self.code[start..self.at] == b"|";
        if let Some(first) = parts.end()
            && is_pipe
        {
            self.parsed.pipe_writers.push(first..start);
        }
    }

    fn read_parentheses(&mut self, parts: &mut PipeParts, start: usize) {
        let count = self.parsed.pipe_writers.len();
        self.read_list(Some(b')'));
        if !parts.add_parenthesis(start) {
            self.parsed.pipe_writers.truncate(count);
        }
    }

    fn finish(&mut self, command: Command) {
        if !command.words.is_empty() {
            self.parsed.commands.push(command);
        }
    }

    fn read_redirection(&mut self, command: &mut Command, end: Option<u8>) {
        let operators = ["<<<", "<<-", "<<", "<&", "<>", "<", ">>", ">&", ">|", ">"];
        let operator = operators.into_iter().find(|it| self.eat(it));
        if self.eat("(") {
            return self.read_list(Some(b')'));
        }
        self.skip_while(|it| matches!(it, b' ' | b'\t'));
        let word = self.read_word(end);
        match operator {
            Some("<<" | "<<-") => self.delimiters.push(word.value),
            Some("<") => command.input = Some(word),
            _ => {}
        }
    }

    fn skip_here_documents(&mut self) {
        let is_verbatim = !self.code[..self.at].ends_with(b"\r\n");
        for delimiter in std::mem::take(&mut self.delimiters) {
            let start = self.at;
            for line in self.code[start..].split_inclusive(|it| *it == b'\n') {
                let end = self.at;
                self.at += line.len();
                if line.trim_ascii() == delimiter.as_bytes() {
                    self.parsed
                        .verbatim
                        .extend(is_verbatim.then_some(start..end));
                    break;
                }
            }
        }
    }

    fn read_word(&mut self, end: Option<u8>) -> Word {
        let (start, mut value) = (self.at, Vec::new());
        while let Some(byte) = self.peek() {
            if value.ends_with(b"=") && self.eat("(") {
                let first = self.parsed.commands.len();
                self.read_list(Some(b')'));
                for items in &mut self.parsed.commands[first..] {
                    items.is_array = true;
                }
                continue;
            }
            if Some(byte) == end || b" \t\r\n;&|()<>".contains(&byte) {
                break;
            }
            self.at += 1;
            match byte {
                b'\\' => value.extend(self.next().filter(|it| *it != b'\n')),
                b'\'' | b'"' => self.read_quoted(byte, &mut value),
                b'$' if self.eat("'") => {
                    while let Some(byte) = self.next().filter(|it| *it != b'\'') {
                        if byte == b'\\' {
                            self.next();
                        }
                    }
                    value.push(EXPANSION as u8);
                }
                b'$' | b'`' => self.read_expansion(byte, &mut value),
                _ => value.push(byte),
            }
        }
        Word {
            span: start..self.at,
            value: String::from_utf8_lossy(&value).into_owned(),
        }
    }

    fn read_quoted(&mut self, quote: u8, value: &mut Vec<u8>) {
        let start = self.at;
        while let Some(byte) = self.next().filter(|it| *it != quote) {
            match byte {
                _ if quote == b'\'' => value.push(byte),
                b'\\' if self.peek().is_some_and(|it| b"$`\"\\\n".contains(&it)) => {
                    value.extend(self.next().filter(|it| *it != b'\n'));
                }
                b'$' | b'`' => self.read_expansion(byte, value),
                _ => value.push(byte),
            }
        }
        self.parsed.verbatim.push(start..self.at);
    }

    /// Reads the rest of an expansion that began with `first`.
    fn read_expansion(&mut self, first: u8, value: &mut Vec<u8>) {
        let is_name = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
        if first == b'`' {
            self.read_list(Some(b'`'));
        } else if self.eat("((") {
            self.skip_brackets(b'(', b')', 2);
        } else if self.eat("(") {
            self.read_list(Some(b')'));
        } else if self.eat("{") {
            self.skip_brackets(b'{', b'}', 1);
        } else if self.peek().is_some_and(is_name) {
            self.skip_while(is_name);
        } else if self.peek().is_some_and(|it| b"@*#?-$!".contains(&it)) {
            self.at += 1;
        } else {
            return value.push(first);
        }
        value.push(EXPANSION as u8);
    }
}
