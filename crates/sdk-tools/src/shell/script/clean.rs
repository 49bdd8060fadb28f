//! Recognises scripts, and computes the bytes of their clean versions.

use std::fmt::Display;
use std::io::Read;
use std::path::Path;

use banquet_sdk::{Error, ErrorKind, Result};
use banquet_system::outside::file;
use banquet_system::text;

use super::lexer;
use super::sites::is_shell;

/// A larger script is not read, in bytes.
const MAX_SCRIPT_BYTES: u64 = 64 << 20;

/// Number of leading bytes from which a script is recognised.
const HEAD_BYTES: u64 = 512;

const UTF8_MARK: &[u8] = "\u{FEFF}".as_bytes();

const SHELL_EXTENSIONS: &[&str] = &["sh", "bash", "bats", "dash", "ksh", "zsh"];
const WINDOWS_EXTENSIONS: &[&str] = &["ps1", "psm1", "psd1", "bat", "cmd"];

/// The error for a script that has no clean version.
pub fn refusal(path: &Path, reason: impl Display) -> Error {
    let message = format!("cannot run the script {}: {reason}", path.display());
    Error::new(ErrorKind::Config, message).hint(
        "Save it as UTF-8 without a byte order mark, with LF line ends. \
         The line `*.sh text eol=lf` in .gitattributes keeps them.",
    )
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Language {
    Shell,
    /// The first line names another interpreter.
    Other,
    /// A text with neither a `#!` line nor the extension of a script. It is data unless it is run.
    Unknown,
    /// A binary, or a script for Windows.
    Opaque,
}

/// The facts that the name and the first bytes of a file give.
#[derive(Clone, Debug)]
pub struct Head {
    pub language: Language,
    /// The words of the `#!` line.
    pub interpreter: Vec<String>,
    pub has_mark: bool,
    /// Whether it has the mark of UTF-16, or a NUL in its first line.
    is_wide: bool,
    /// Whether a shell reads the first line correctly.
    is_clean: bool,
}

impl Head {
    /// Returns `None` unless `path` is a readable, regular file.
    pub fn read(path: &Path) -> Option<Self> {
        // Opening a fifo would wake its writer.
        let file = path.is_file().then(|| file::open(path))?.ok()?;
        let mut bytes = Vec::new();
        file.take(HEAD_BYTES).read_to_end(&mut bytes).ok()?;
        Some(Self::new(path, &bytes))
    }

    pub fn new(path: &Path, bytes: &[u8]) -> Self {
        let text = text::from_bytes(bytes);
        let line = text.split(['\r', '\n']).next().unwrap_or_default();
        // Some formats of data start with `#!` too.
        let is_interpreter =
            |rest: &&str| rest.trim_start().starts_with('/') || is_shell(rest.trim());
        let words = line.strip_prefix("#!").filter(is_interpreter);
        let words = words.unwrap_or_default().split_whitespace();
        let extension = path.extension().unwrap_or_default().to_ascii_lowercase();
        let has_extension = |known: &[&str]| known.iter().any(|it| extension == *it);
        let line_end = bytes.iter().find(|it| matches!(it, b'\r' | b'\n'));
        let has_mark = bytes.starts_with(UTF8_MARK);
        let is_wide = text::has_utf16_mark(bytes) || line.contains('\0');
        let mut head = Self {
            language: Language::Unknown,
            interpreter: words.map(str::to_owned).collect(),
            has_mark,
            is_wide,
            is_clean: !has_mark && !is_wide && line_end != Some(&b'\r'),
        };
        // dash skips the NULs of UTF-16, and would run such a file with its carriage returns.
        let is_utf16 = matches!(
            bytes,
            [1..=126, 0, 1..=126, 0, ..] | [0, 1..=126, 0, 1..=126, ..]
        );
        let is_binary = line.starts_with(['\x7F', '\x1F'])
            || (line.contains('\0') && !is_utf16 && !has_extension(SHELL_EXTENSIONS));
        head.language = match head.program() {
            _ if is_binary || has_extension(WINDOWS_EXTENSIONS) => Language::Opaque,
            Some(program) if is_shell(program) || program == "bats" => Language::Shell,
            Some(_) => Language::Other,
            None if has_extension(SHELL_EXTENSIONS) => Language::Shell,
            None => Language::Unknown,
        };
        head
    }

    /// The name of the interpreter, without its directory and without `env`.
    pub fn program(&self) -> Option<&str> {
        let words = self.interpreter.iter();
        let words = words.filter(|word| !word.starts_with('-') && !word.contains('='));
        let mut names = words.filter_map(|word| word.rsplit('/').next());
        names.find(|name| !["env", "busybox"].contains(name))
    }
}

/// A script and its clean version.
#[derive(Debug)]
pub struct Script {
    pub head: Head,
    pub saved: Vec<u8>,
    pub clean: Vec<u8>,
    /// Number of leading bytes of `clean` that are code. A binary payload follows them.
    code_length: usize,
}

impl Script {
    /// Reads a file that is known to be run. Returns `None` if there is nothing to do with it.
    pub fn read(path: &Path, head: Head) -> Result<Option<Self>> {
        if head.language == Language::Opaque || (head.language == Language::Other && head.is_clean)
        {
            return Ok(None);
        }
        match file::read(path, MAX_SCRIPT_BYTES) {
            Ok(saved) => Self::new(path, head, saved).map(Some),
            Err(_) if head.is_clean => Ok(None),
            Err(error) => Err(refusal(path, error)),
        }
    }

    pub fn new(path: &Path, head: Head, saved: Vec<u8>) -> Result<Self> {
        if head.is_wide {
            return Err(refusal(path, "it is UTF-16 or binary data"));
        }
        let bytes = saved.strip_prefix(UTF8_MARK).unwrap_or(&saved);
        let length = if head.language == Language::Other {
            lines(bytes).next().map_or(0, <[u8]>::len)
        } else {
            match code_length(bytes) {
                Some(length) => length,
                None if head.is_clean => 0,
                None => return Err(refusal(path, "no `exit` line precedes its binary data")),
            }
        };
        let mut clean = with_unix_line_ends(&bytes[..length]);
        let code_length = clean.len();
        clean.extend_from_slice(&bytes[length..]);
        Ok(Self {
            head,
            saved,
            clean,
            code_length,
        })
    }

    pub fn is_changed(&self) -> bool {
        self.saved != self.clean
    }

    /// The clean shell code, without a payload. It is empty for another interpreter.
    pub fn code(&self) -> &[u8] {
        match self.head.language {
            Language::Other => &[],
            _ => &self.clean[..self.code_length],
        }
    }

    pub fn has_payload(&self) -> bool {
        self.head.language != Language::Other && self.code_length < self.clean.len()
    }
}

fn lines(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    bytes.split_inclusive(|byte| *byte == b'\n')
}

/// Whether the line is an `exit` or `exec` without indentation, after which a payload may follow.
fn is_last_command(line: &[u8]) -> bool {
    let mut words = line.split(|byte| byte.is_ascii_whitespace() || *byte == b';');
    match words.next() {
        Some(b"exit") => true,
        Some(b"exec") => !line.contains(&b'>') && !line.contains(&b'<'),
        _ => false,
    }
}

/// The length of the text before a binary payload. Returns `None` if its start is unknown.
fn code_length(bytes: &[u8]) -> Option<usize> {
    let is_binary = |byte: &u8| matches!(byte, 0..=6 | 14..=26 | 28..=31);
    let Some(first_binary) = bytes.iter().position(is_binary) else {
        return Some(bytes.len());
    };
    // A line such as `__ARCHIVE__` or `# PAYLOAD:`, by which the script finds the payload.
    let is_marker = |line: &[u8]| {
        let is_allowed = |byte: &u8| byte.is_ascii_uppercase() || b"_-:= ".contains(byte);
        let text = line.trim_ascii();
        let is_label = text.starts_with(b"__") || text.starts_with(b"#");
        line.ends_with(b"\n") && text.len() > 2 && (is_label || text.iter().all(is_allowed))
    };
    let (mut at, mut end, mut may_be_marker) = (0, None, false);
    for line in lines(&bytes[..first_binary]) {
        at += line.len();
        if is_last_command(line) || (may_be_marker && is_marker(line)) {
            end = Some(at);
        }
        may_be_marker = is_last_command(line) || (may_be_marker && line.trim_ascii().is_empty());
    }
    end.or((!bytes.contains(&0)).then_some(bytes.len()))
}

/// In a script whose first line ends with a plain LF, a carriage return is data if it is quoted, in
/// a here-document or after the last command.
fn with_unix_line_ends(code: &[u8]) -> Vec<u8> {
    if !code.contains(&b'\r') {
        return code.to_vec();
    }
    if !code.contains(&b'\n') {
        let to_line_feed = |byte: &u8| if *byte == b'\r' { b'\n' } else { *byte };
        return code.iter().map(to_line_feed).collect();
    }
    let is_mixed = !lines(code).next().is_some_and(|it| it.ends_with(b"\r\n"));
    let mut is_data = vec![false; code.len()];
    if is_mixed {
        for range in lexer::parse(code).verbatim {
            is_data[range].fill(true);
        }
    }
    let (mut clean, mut at) = (Vec::with_capacity(code.len()), 0);
    for line in lines(code) {
        let text = line.strip_suffix(b"\n").unwrap_or(line);
        let returns = text.iter().rev().take_while(|it| **it == b'\r').count();
        let is_kept = returns > 0 && is_data[at + text.len() - 1];
        clean.extend_from_slice(&text[..text.len() - if is_kept { 0 } else { returns }]);
        clean.extend_from_slice(&line[text.len()..]);
        let is_end = is_mixed && !is_data[at] && returns == 0 && is_last_command(line);
        at += line.len();
        if is_end {
            break;
        }
    }
    clean.extend_from_slice(&code[at..]);
    clean
}

/// The clean version of user data that is a script or a file of cloud-init. Other data, such as
/// PowerShell, MIME or gzip, is returned unchanged. `path` names the data in an error.
pub fn clean_user_data(path: &Path, bytes: Vec<u8>) -> Result<Vec<u8>> {
    let head = Head::new(path, &bytes);
    if !head.interpreter.is_empty() && head.language != Language::Opaque {
        return Ok(Script::new(path, head, bytes)?.clean);
    }
    match text::decode(&bytes) {
        Ok(text) if text.starts_with("#cloud-") => Ok(text.into_bytes()),
        _ => Ok(bytes),
    }
}
