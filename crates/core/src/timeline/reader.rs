//! Reads the file of a timeline, which may be missing, damaged, huge or still growing.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom};
use std::path::Path;

use banquet_system::files::if_exists;
use serde::Deserialize;

use super::entry::Entry;
use super::file::{FILE_NAME, FORMAT};

const MAX_LINE_BYTES: usize = 64 << 20;

#[derive(Deserialize)]
pub struct Line {
    pub subject: String,
    #[serde(flatten)]
    pub entry: Entry,
}

#[derive(Deserialize)]
struct Header {
    timeline: u32,
}

/// Opens the timeline beside `record`, if there is one.
pub fn open(record: &Path) -> io::Result<Option<File>> {
    let path = record.with_file_name(FILE_NAME);
    match if_exists(path.metadata())? {
        None => Ok(None),
        Some(metadata) if metadata.is_file() => File::open(path).map(Some),
        // Reading a pipe or a device might never end.
        Some(_) => Err(io::ErrorKind::InvalidInput.into()),
    }
}

#[derive(Debug, Default)]
pub struct Reader {
    /// The end of the last whole line that was read.
    offset: u64,
    pub has_damaged_line: bool,
    /// This is normal while the run writes.
    pub has_partial_line: bool,
}

impl Reader {
    /// Calls `take` with each new line of the timeline beside `record`, and with its length in bytes.
    /// Fails at the header of a newer format.
    pub fn advance(&mut self, record: &Path, take: &mut dyn FnMut(Line, usize)) -> io::Result<()> {
        let Some(mut file) = open(record)? else {
            return Ok(());
        };
        file.seek(SeekFrom::Start(self.offset))?;
        let mut file = BufReader::new(file);
        let mut bytes = Vec::new();
        loop {
            bytes.clear();
            let mut limited = file.by_ref().take(MAX_LINE_BYTES as u64);
            let mut length = limited.read_until(b'\n', &mut bytes)?;
            if bytes.ends_with(b"\n") {
                match serde_json::from_slice(&bytes) {
                    Ok(line) => take(line, length),
                    Err(_) => self.check_other_line(bytes.trim_ascii())?,
                }
            } else if length == MAX_LINE_BYTES {
                length += file.skip_until(b'\n')?;
                self.has_damaged_line = true;
            } else {
                self.has_partial_line = length > 0;
                return Ok(());
            }
            self.offset += length as u64;
        }
    }

    fn check_other_line(&mut self, bytes: &[u8]) -> io::Result<()> {
        match serde_json::from_slice(bytes) {
            Ok(Header { timeline: FORMAT }) => {}
            Ok(_) => return Err(io::Error::other("a newer version of the kitchen wrote it")),
            Err(_) => self.has_damaged_line |= !bytes.is_empty(),
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use banquet_test_kit::releases::{contains, recorded_files};
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn timelines_of_releases_are_read_whole() {
        for file in recorded_files(FILE_NAME) {
            let mut lines = Vec::new();
            let mut take = |line: Line, _| {
                let mut read = json!(line.entry.observed);
                read["at"] = json!(line.entry.at);
                read["step"] = json!(line.entry.step);
                read["subject"] = json!(line.subject);
                lines.push(read);
            };
            Reader::default().advance(&file, &mut take).unwrap();
            let text = std::fs::read_to_string(&file).unwrap();
            assert_eq!(lines.len(), text.lines().count() - 1, "{}", file.display());
            for (read, stored) in lines.iter().zip(text.lines().skip(1)) {
                let stored: Value = stored.parse().unwrap();
                assert!(contains(read, &stored), "{stored} became {read}");
            }
        }
    }
}
