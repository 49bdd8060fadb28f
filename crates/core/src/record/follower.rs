//! Reads the lines of a record while another process writes it.

use std::io::{self, BufRead, BufReader, Cursor, Read};
use std::path::{Path, PathBuf};

use banquet_system::files::if_exists;

use super::reader::{first, is_legacy};
use super::{parts, printed};

const BUFFER: usize = 64 << 10;

/// Returns each event of a record once, as a line of JSON. It holds one line at a time.
pub struct Follower {
    path: PathBuf,
    file: BufReader<Box<dyn Read + Send>>,
    /// The number of the part that is open, from 0, and the bytes that were read of it.
    part: u32,
    position: u64,
    /// The last line that was returned, or the beginning of the next.
    line: Vec<u8>,
    line_count: u64,
}

impl Follower {
    /// Opens the record at `path`. A record of release 20f5c1f is translated, in memory.
    pub fn open(path: &Path) -> io::Result<Self> {
        let file: Box<dyn Read + Send> = if is_legacy(path) {
            let (mut lines, mut written) = (b"{}\n".to_vec(), Ok(()));
            super::read(path, |event| {
                if let Err(error) = printed::line(&event, &mut lines) {
                    written = Err(error);
                }
            })?;
            written?;
            Box::new(Cursor::new(lines))
        } else {
            parts::open(&first(path))?
        };
        Ok(Self {
            path: path.into(),
            file: BufReader::with_capacity(BUFFER, file),
            part: 0,
            position: 0,
            line: Vec::new(),
            line_count: 0,
        })
    }

    /// The number of the next event, from 1, and its JSON. None if no whole line is there yet.
    pub fn next_line(&mut self) -> io::Result<Option<(u64, &[u8])>> {
        loop {
            if self.line.ends_with(b"\n") {
                self.line.clear();
            }
            self.position += self.file.read_until(b'\n', &mut self.line)? as u64;
            if self.line.ends_with(b"\n") {
                self.line_count += 1;
                // The first line is the header.
                if self.line_count > 1 {
                    return Ok(Some((self.line_count - 1, self.line.trim_ascii_end())));
                }
            } else if !self.open_next_part()? {
                return Ok(None);
            }
        }
    }

    /// The writer does not count the header, and ends a part with the line that fills it. So a part
    /// may still grow after it has seemed full, until the next one exists.
    fn open_next_part(&mut self) -> io::Result<bool> {
        if self.position < parts::FULL {
            return Ok(false);
        }
        let plain = parts::path_of(&self.path, self.part + 1);
        let next = match if_exists(parts::open(&plain))? {
            None => if_exists(parts::open(&parts::with(&plain, parts::GZ)))?,
            next => next,
        };
        let Some(next) = next else { return Ok(false) };
        if self.file.fill_buf()?.is_empty() {
            self.file = BufReader::with_capacity(BUFFER, next);
            (self.part, self.position) = (self.part + 1, 0);
        }
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    fn drain(follower: &mut Follower) -> Vec<(u64, usize)> {
        let mut lines = Vec::new();
        while let Some((number, line)) = follower.next_line().unwrap() {
            lines.push((number, line.len()));
        }
        lines
    }

    #[test]
    fn whole_lines_arrive_once_across_parts() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("events.ndjson");
        let mut file = std::fs::File::create(&path).unwrap();
        file.write_all(b"header\none\nthr").unwrap();
        let mut follower = Follower::open(&path).unwrap();
        assert_eq!(drain(&mut follower), [(1, 3)]);
        file.write_all(b"ee\n").unwrap();
        assert_eq!(drain(&mut follower), [(2, 5)]);

        let full = parts::FULL as usize;
        let long_line = "x".repeat(full) + "\n";
        file.write_all(long_line.as_bytes()).unwrap();
        assert_eq!(drain(&mut follower), [(3, full)]);
        file.write_all(b"late\n").unwrap();
        std::fs::write(parts::path_of(&path, 1), &long_line).unwrap();
        std::fs::write(parts::path_of(&path, 2), "z\n").unwrap();
        parts::compress(&parts::path_of(&path, 2)).unwrap();
        assert_eq!(drain(&mut follower), [(4, 4), (5, full), (6, 1)]);
        assert_eq!(drain(&mut follower), []);
    }
}
