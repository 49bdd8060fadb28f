//! The serial console, which QEMU appends to a file.

use std::collections::VecDeque;
use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::time::Instant;

use banquet_sdk::{CONSOLE_PREFIX, Context, Error, Result};
use banquet_system::escapes;

use super::hardware::CONSOLE;
use crate::store::files::try_lock;
use crate::store::members::Member;

/// Holds the number of bytes that were forwarded.
const OFFSET: &str = "console.offset";
/// If more than this has come since the last read, only the end is read.
const LONGEST_READ: u64 = 1 << 20;
const SHOWN_LINES: usize = 20;
const SHOWN_CHARACTERS: usize = 200;
/// After these texts, a guest does not come up any more.
const FATAL: [&str; 5] = [
    "Kernel panic - not syncing",
    "No bootable device",
    "UEFI Interactive Shell",
    "No bootable option or device was found",
    "Dropping to a shell!",
];

/// Sends the new lines to the output. Does nothing while another call does so.
pub async fn forward(cx: &Context, member: &Member) -> Result<()> {
    if !member.file(CONSOLE).exists() {
        return Ok(());
    }
    let Some(lock) = try_lock(&member.file(OFFSET))? else {
        return Ok(());
    };
    let stored = fs::read_to_string(member.file(OFFSET))?
        .parse()
        .unwrap_or(0);
    let mut offset = stored;
    let lines = read_lines(&member.file(CONSOLE), &mut offset)?;
    if offset != stored {
        fs::write(member.file(OFFSET), offset.to_string())?;
    }
    drop(lock);
    for line in lines {
        cx.note(format!("{CONSOLE_PREFIX}{line}")).await;
    }
    Ok(())
}

pub fn last_lines(member: &Member, count: usize) -> Vec<String> {
    let mut lines = lines_after(member, 0);
    lines.split_off(lines.len().saturating_sub(count))
}

/// The offset of the next output, for [`lines_after`].
pub fn end_offset(member: &Member) -> u64 {
    fs::metadata(member.file(CONSOLE)).map_or(0, |it| it.len())
}

pub fn lines_after(member: &Member, mut offset: u64) -> Vec<String> {
    read_lines(&member.file(CONSOLE), &mut offset).unwrap_or_default()
}

/// The complete lines after `offset`, without control sequences and empty lines.
fn read_lines(path: &Path, offset: &mut u64) -> io::Result<Vec<String>> {
    let mut file = File::open(path)?;
    *offset = (*offset).max(file.metadata()?.len().saturating_sub(LONGEST_READ));
    file.seek(SeekFrom::Start(*offset))?;
    let mut bytes = Vec::new();
    file.take(LONGEST_READ).read_to_end(&mut bytes)?;
    let complete = bytes
        .iter()
        .rposition(|byte| *byte == b'\n')
        .map_or(0, |end| end + 1);
    *offset += complete as u64;
    let text = String::from_utf8_lossy(&bytes[..complete]);
    let lines = text
        .split(['\r', '\n'])
        .map(|line| escapes::shown(line).trim_end().to_owned());
    Ok(lines.filter(|line| !line.is_empty()).collect())
}

/// What a guest has printed since its start.
pub struct BootLog {
    path: PathBuf,
    offset: u64,
    last_lines: VecDeque<String>,
    /// When the last line came.
    pub last_output: Instant,
}

impl BootLog {
    /// Begins at the present end of the console.
    pub fn new(member: &Member) -> Self {
        Self {
            offset: end_offset(member),
            path: member.file(CONSOLE),
            last_lines: VecDeque::new(),
            last_output: Instant::now(),
        }
    }

    /// Reads the new lines, and returns the first that says that the boot has failed.
    pub fn read(&mut self, cx: &Context) -> Option<String> {
        let mut fatal = None;
        for line in read_lines(&self.path, &mut self.offset).unwrap_or_default() {
            // Masked before it is shortened: the masker would not know a part of a secret.
            let line: String = cx
                .secrets
                .mask(&line)
                .chars()
                .take(SHOWN_CHARACTERS)
                .collect();
            if fatal.is_none() && FATAL.iter().any(|text| line.contains(text)) {
                fatal = Some(line.clone());
            }
            if self.last_lines.len() == SHOWN_LINES {
                self.last_lines.pop_front();
            }
            self.last_lines.push_back(line);
            self.last_output = Instant::now();
        }
        fatal
    }

    pub fn last_line(&self) -> &str {
        self.last_lines
            .back()
            .map_or("the console is silent", String::as_str)
    }

    /// Adds the last lines to an error.
    pub fn explain(&self, error: Error) -> Error {
        if self.last_lines.is_empty() {
            return error.hint("The serial console is silent.");
        }
        let lines = self.last_lines.iter().map(|line| format!("  {line}"));
        error
            .hint("The serial console ends with:")
            .with_hints(lines.collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_complete_lines_are_read_and_each_once() {
        let directory = tempfile::tempdir().unwrap();
        let (path, mut offset) = (directory.path().join("console"), 0);
        fs::write(&path, "\x1b[1mone\x1b[0m\r\n\r\ntw").unwrap();
        assert_eq!(read_lines(&path, &mut offset).unwrap(), ["one"]);
        fs::write(&path, "\x1b[1mone\x1b[0m\r\n\r\ntwo\n").unwrap();
        assert_eq!(read_lines(&path, &mut offset).unwrap(), ["two"]);
        assert!(read_lines(&path, &mut offset).unwrap().is_empty());
    }
}
