//! An upload is one process: the machine compares hashes, and gets only the files that differ.

use std::collections::HashSet;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::path::{Path, PathBuf};

use banquet_sdk::{Error, Exec, Result};
use base64::prelude::{BASE64_STANDARD, Engine};
use flate2::{Compression, write::GzEncoder};
use serde::Serialize;
use serde_json::json;
use sha2::{Digest, Sha256};
use tokio::sync::mpsc::Sender;

use super::code::{frame, script};
use super::launch::{Answers, Launcher, begin, blocking, transfer};

/// Bytes of content in one frame, before compression.
const FRAME: usize = 2 << 20;

/// Does [`Connection::upload`](banquet_sdk::Connection::upload). Links are followed, and modes are not
/// kept. Fails on names that Windows cannot store or distinguish.
pub async fn upload(launcher: &dyn Launcher, locals: &[&Path], remote: &str) -> Result<()> {
    let locals: Vec<PathBuf> = locals.iter().map(PathBuf::from).collect();
    let sending = async {
        let Tree {
            directories, files, ..
        } = blocking(move || Tree::of(&locals)).await?;
        let parameters = json!({"root": remote, "directories": directories, "files": files});
        let (more, input) = begin(&Exec::new(script(include_str!("upload.ps1"), &parameters)))?;
        transfer(launcher, input, move |answers| send(&files, answers, &more)).await
    };
    sending
        .await
        .map_err(|error| error.while_doing(format!("upload to {remote}")))
}

#[derive(Default)]
struct Tree {
    directories: Vec<String>,
    files: Vec<Entry>,
    lower_case: HashSet<String>,
}

#[derive(Serialize)]
struct Entry {
    name: String,
    size: u64,
    hash: String,
    #[serde(skip)]
    path: PathBuf,
}

impl Tree {
    fn of(locals: &[PathBuf]) -> Result<Self> {
        let mut tree = Self::default();
        locals.iter().try_for_each(|path| tree.add(path, "", &[]))?;
        Ok(tree)
    }

    /// `above` has the real paths of the directories on the way: a link to one of them is left out.
    fn add(&mut self, path: &Path, prefix: &str, above: &[PathBuf]) -> Result<()> {
        let failed = |error: io::Error| Error::from(error).while_doing(path.display());
        let real = path.canonicalize().map_err(failed)?;
        let own = path
            .file_name()
            .or(real.file_name())
            .unwrap_or_default()
            .to_string_lossy();
        let name = format!("{prefix}{own}");
        if own.contains(|c: char| c.is_ascii_control() || r#"<>:"\|?*"#.contains(c)) {
            return Err(failed(io::Error::other("Windows does not allow this name")));
        }
        if !self.lower_case.insert(name.to_lowercase()) {
            return Err(failed(io::Error::other(
                "Windows ignores case, so another file has the same name",
            )));
        }
        if real.is_file() {
            let (size, hash) = measure(&real).map_err(failed)?;
            self.files.push(Entry {
                name,
                size,
                hash,
                path: real,
            });
        } else if real.is_dir() && !above.contains(&real) {
            let (prefix, above) = (format!("{name}/"), [above, &[real]].concat());
            self.directories.push(name);
            for entry in std::fs::read_dir(path).map_err(failed)? {
                let inner = entry?.path();
                if inner.exists() {
                    self.add(&inner, &prefix, &above)?;
                }
            }
        }
        Ok(())
    }
}

fn measure(path: &Path) -> io::Result<(u64, String)> {
    let (mut file, mut hash, mut size) = (BufReader::new(File::open(path)?), Sha256::new(), 0);
    while let length @ 1.. = file.fill_buf()?.len() {
        hash.update(file.buffer());
        file.consume(length);
        size += length as u64;
    }
    Ok((size, BASE64_STANDARD.encode(hash.finalize())))
}

/// If the script ends early, its exit code says why.
fn send(files: &[Entry], mut answers: Answers, input: &Sender<Vec<u8>>) -> Result<()> {
    let mut differs = String::new();
    while differs.len() < files.len() {
        let Some(line) = answers.blocking_recv() else {
            return Ok(());
        };
        differs += &line?;
    }
    drop(answers);
    if differs.len() != files.len() || differs.contains(|c| !matches!(c, '0' | '1')) {
        return Err(Error::machine(format!(
            "the machine gives an unexpected answer: {differs:.80}"
        )));
    }
    let mut content = Vec::new();
    for (entry, _) in files.iter().zip(differs.chars()).filter(|it| it.1 == '1') {
        let mut file = File::open(&entry.path)?.take(entry.size);
        while file.limit() > 0 {
            let room = (FRAME - content.len()) as u64;
            if (&mut file).take(room).read_to_end(&mut content)? == 0 {
                return Err(Error::machine(format!(
                    "{} has changed meanwhile",
                    entry.path.display()
                )));
            }
            if content.len() == FRAME && !flush(&mut content, input)? {
                return Ok(());
            }
        }
    }
    if !content.is_empty() {
        flush(&mut content, input)?;
    }
    Ok(())
}

/// Returns whether the script still reads.
fn flush(content: &mut Vec<u8>, input: &Sender<Vec<u8>>) -> io::Result<bool> {
    let mut packed = GzEncoder::new(Vec::new(), Compression::fast());
    packed.write_all(&std::mem::take(content))?;
    Ok(input.blocking_send(frame(&packed.finish()?)).is_ok())
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn names_that_windows_would_mix_up_are_refused() {
        for (names, why) in [
            (["a", "b:c"], "does not allow"),
            (["a", "A"], "ignores case"),
        ] {
            let directory = tempfile::tempdir().unwrap();
            for name in names {
                File::create(directory.path().join(name)).unwrap();
            }
            let error = Tree::of(&[directory.path().into()]).err().unwrap();
            assert!(error.message.contains(why), "{error}");
        }
    }
}
