//! A file in parts ([`parts`]) that is read while it is written: what comes is read once and in
//! order, however often a part is full meanwhile.

use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::{Path, PathBuf};

use super::parts;

/// Reads from the oldest part on. At the end it gives nothing; later it gives what was added.
pub struct Growing {
    path: PathBuf,
    current: Box<dyn Read + Send>,
    /// The number of the part that `current` is, or will be when it is full.
    number: u32,
    /// Whether `current` is a part, to which nothing is added.
    full: bool,
    /// Bytes that were read of `current`.
    position: u64,
}

impl Growing {
    /// The file at `path` and the parts before it.
    pub fn open(path: &Path) -> io::Result<Self> {
        let mut opened = Self {
            path: path.into(),
            current: Box::new(io::empty()),
            number: 0,
            full: true,
            position: 0,
        };
        opened.next()?;
        Ok(opened)
    }

    /// Goes on with what was written after part `self.number`.
    fn next(&mut self) -> io::Result<()> {
        loop {
            let after = self.number;
            let mut parts = parts::of(&self.path).into_iter();
            let part = parts.find(|part| part.number > after);
            let opened = match &part {
                Some(part) => parts::open(&part.path),
                None => File::open(&self.path).map(|file| Box::new(file) as Box<dyn Read + Send>),
            };
            // The file may have become a part, and a part may have been compressed, since they were
            // listed.
            let moved = match (&opened, &part) {
                (Err(error), Some(_)) => error.kind() == ErrorKind::NotFound,
                (_, None) => self.is_part(after + 1),
                (Ok(_), Some(_)) => false,
            };
            if !moved {
                self.current = opened?;
                self.number = part.as_ref().map_or(after + 1, |part| part.number);
                self.full = part.is_some();
                self.position = 0;
                return Ok(());
            }
        }
    }

    fn is_part(&self, number: u32) -> bool {
        let last = parts::of(&self.path).pop();
        last.is_some_and(|part| part.number >= number)
    }
}

impl Read for Growing {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        loop {
            let read = self.current.read(into)?;
            self.position += read as u64;
            if read > 0 || into.is_empty() {
                return Ok(read);
            }
            if self.full {
                self.next()?;
                continue;
            }
            // Another run begins the file anew: it is shorter then. So is the one behind a full part.
            let length = std::fs::metadata(&self.path).map(|about| about.len());
            if self.is_part(self.number) {
                // Something may have been added since the last look.
                self.full = true;
            } else if length.is_ok_and(|length| length < self.position) {
                self.number = 0;
                self.next()?;
            } else {
                return Ok(0);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    fn more(file: &mut Growing) -> String {
        let mut text = String::new();
        file.read_to_string(&mut text).expect("text");
        text
    }

    #[test]
    fn nothing_is_missed_or_read_twice_however_often_a_part_is_full() {
        let dir = tempfile::tempdir().expect("a directory");
        let path = dir.path().join("web.ndjson");
        let add = |text: &str| {
            let mut options = File::options();
            let mut file = options.create(true).append(true).open(&path).expect("open");
            file.write_all(text.as_bytes()).expect("written");
        };
        let full = |number: u32, compressed: bool| {
            let part = parts::path_of(&path, number);
            std::fs::rename(&path, &part).expect("renamed");
            add("");
            if compressed {
                parts::compress(&part).expect("compressed");
            }
        };
        assert!(Growing::open(&path).is_err(), "there is no file");
        add("1 ");
        full(1, true);
        add("2 ");
        let mut file = Growing::open(&path).expect("open");
        assert_eq!(more(&mut file), "1 2 ");
        assert_eq!(more(&mut file), "");
        add("3 ");
        full(2, true);
        add("4 ");
        full(3, false);
        add("5 ");
        full(4, true);
        assert_eq!(more(&mut file), "3 4 5 ");
        add("6 ");
        assert_eq!(more(&mut file), "6 ");
        // The oldest parts were removed for want of room.
        full(5, true);
        add("lost");
        full(6, true);
        std::fs::remove_file(dir.path().join("web.ndjson.0006.gz")).expect("removed");
        add("7 ");
        full(7, true);
        add("8 ");
        assert_eq!(more(&mut file), "7 8 ");
        // Another run begins.
        for part in parts::of(&path) {
            std::fs::remove_file(part.path).expect("removed");
        }
        std::fs::write(&path, "1").expect("written");
        assert_eq!(more(&mut file), "1");
    }
}
