//! Copies of collected files as masked text, for the server and the HTML report.
//!
//! A copy is named by the hash of its path. So no path of a request, and no link from a member, reaches
//! the file system.

use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};

use banquet_system::files::{if_exists, walk};
use banquet_system::{Secrets, os, private, text};

/// The size limit of a copy, in bytes. The copy of a longer file has its end.
const LONGEST_COPY: u64 = 16 << 20;

/// The limits for one collected directory.
const MAX_FILES: usize = 1000;
const MAX_BYTES: usize = 128 << 20;

/// A short text in an old encoding can have so many.
const FEW_ODD_CHARACTERS: usize = 8;

const LIST_EXTENSION: &str = "list";
const NOT_TEXT: &str = "[This file is not text. It is in the directory of the run.]\n";

/// The content of a collected path that is safe to show.
#[derive(Debug)]
pub struct MaskedCopy {
    /// For a directory, the name of one of its files in each line.
    pub text: String,
    pub is_directory: bool,
}

impl MaskedCopy {
    /// The name of `path`, which an event of the run `id` has: `INSTANCE/var/log/daemon.log`.
    pub fn name(path: &str, id: &str) -> Option<String> {
        let path = os::slashed(Path::new(path));
        Some(
            path.split_once(&format!("/{id}/files/"))?
                .1
                .trim_end_matches('/')
                .into(),
        )
    }

    /// The copy with this name in the directory of a run. Runs of earlier releases have none.
    pub fn read(run: &Path, name: &str) -> io::Result<Option<Self>> {
        for is_directory in [false, true] {
            if let Some(text) = if_exists(fs::read_to_string(location(run, name, is_directory)))? {
                return Ok(Some(Self { text, is_directory }));
            }
        }
        Ok(None)
    }

    /// Whether it has the text of its file, and not a note in its place.
    pub fn is_text(&self) -> bool {
        self.text != NOT_TEXT
    }

    /// Copies the file or directory `path`, which is below `files` in the directory of a run.
    pub(crate) fn store(run: &Path, path: &Path, secrets: &Secrets) -> io::Result<()> {
        private::directory(&run.join("masked"))?;
        let files = run.join("files");
        let name = |path: &Path| {
            let name = os::slashed(path.strip_prefix(&files).unwrap_or(path));
            secrets.mask(&name).into_owned()
        };
        let copy = |path: &Path| {
            let text = read_end(path, LONGEST_COPY)?;
            private::write(
                &location(run, &name(path), false),
                secrets.mask(&text).as_bytes(),
            )?;
            io::Result::Ok(text.len())
        };
        if !path.is_dir() {
            return copy(path).map(drop);
        }
        let (mut names, mut bytes) = (Vec::new(), 0);
        for entry in walk(path, |_| true)
            .flatten()
            .filter(|it| it.file_type().is_file())
        {
            if names.len() < MAX_FILES && bytes < MAX_BYTES {
                bytes += copy(entry.path())?;
            }
            names.push(name(entry.path()) + "\n");
        }
        names.sort();
        private::write(&location(run, &name(path), true), names.concat().as_bytes())
    }
}

fn location(run: &Path, name: &str, is_directory: bool) -> PathBuf {
    let path = run
        .join("masked")
        .join(&blake3::hash(name.as_bytes()).to_hex()[..32]);
    path.with_extension(if is_directory { LIST_EXTENSION } else { "" })
}

fn read_end(path: &Path, limit: u64) -> io::Result<String> {
    let (mut file, mut bytes) = (File::open(path)?, Vec::new());
    let skipped = file.metadata()?.len().saturating_sub(limit);
    file.seek(SeekFrom::Start(skipped))?;
    file.take(limit).read_to_end(&mut bytes)?;
    // A log can have a block of NULs after a crash, and they could also hide a secret from the masker.
    let text = text::from_bytes(&bytes).replace('\0', "");
    if is_binary(&text) {
        return Ok(NOT_TEXT.into());
    }
    if skipped == 0 {
        return Ok(text);
    }
    // The first line may begin inside of a secret.
    let lines = text.split_once('\n').unwrap_or_default().1;
    Ok(format!(
        "[Only the end is shown. The whole file is in the directory of the run.]\n{lines}"
    ))
}

/// Whether `text`, which was decoded with U+FFFD for invalid bytes, has many characters that no text has.
pub(super) fn is_binary(text: &str) -> bool {
    let is_odd =
        |it: &char| *it == '\u{FFFD}' || (it.is_control() && !"\0\t\n\r\x08\x1b".contains(*it));
    let length = text.chars().filter(|letter| *letter != '\0').count();
    text.chars().filter(is_odd).count() > (length / 10).max(FEW_ODD_CHARACTERS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_masked_in_any_encoding_and_binary_files_are_left_out() {
        let run = tempfile::tempdir().unwrap();
        let directory = run.path().join("files/db");
        fs::create_dir_all(&directory).unwrap();
        let utf16 = "\u{FEFF}the word is swordfish"
            .encode_utf16()
            .flat_map(u16::to_le_bytes);
        let files = [
            (
                "a",
                b"the caf\xe9 says\0\0 swordfish".to_vec(),
                "says ******",
            ),
            ("b", utf16.collect(), "is ******"),
            ("c", (0..=255).collect(), "not text"),
        ];
        for (name, bytes, _) in &files {
            fs::write(directory.join(name), bytes).unwrap();
        }
        MaskedCopy::store(run.path(), &directory, &Secrets::new(["swordfish".into()])).unwrap();
        let read = |name: &str| MaskedCopy::read(run.path(), name).unwrap().unwrap().text;
        assert_eq!(read("db"), "db/a\ndb/b\ndb/c\n");
        for (name, _, expected) in files {
            assert!(read(&format!("db/{name}")).contains(expected), "{name}");
        }
    }

    #[test]
    fn end_of_a_long_file_begins_with_a_whole_line() {
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(&file, "swordfish\nlast\n").unwrap();
        assert!(
            read_end(file.path(), 10)
                .unwrap()
                .ends_with("run.]\nlast\n")
        );
    }
}
