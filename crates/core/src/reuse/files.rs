//! Hashes of files and directories. Only content decides: a time says no more than when to read again.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ffi::OsStr;
use std::fs::{self, File, Metadata};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use banquet_system::os;
use regex::bytes::Regex;

/// Code that has one of these words may store the address of a machine.
const ADDRESSES: &str =
    r"(?i-u)addr|peers|getent|hostname -i|gethostby|resolv|nslookup|ifconfig|\b(ip|dig)\b";

/// File systems round times. So long after a stamp was first seen, a change gives another one.
const SETTLED: Duration = Duration::from_secs(2);

/// What is known of a file, or of all files below a directory.
#[derive(Clone, Debug, Default)]
pub(super) struct Digest {
    pub content: String,
    /// It changes with each write, also if the old content comes back.
    pub stamp: String,
    pub reads_addresses: bool,
}

/// What does not count below a directory. `.kitchen` never does.
#[derive(Clone, Debug, Default)]
pub(super) struct LeftOut {
    /// These paths, and what editors keep beside them.
    pub paths: BTreeSet<PathBuf>,
    /// Also what Git and Python keep for themselves, at any depth.
    pub caches: bool,
    /// Also the targets of links. Those in the root file system of a machine mean its own files.
    pub link_targets: bool,
}

impl LeftOut {
    fn has(&self, directory: &Path, name: &OsStr) -> bool {
        let text = name.to_str().unwrap_or_default();
        name == ".kitchen"
            || (self.caches && is_cache(text))
            || self.paths.contains(&directory.join(name))
            || backup_of(text).is_some_and(|it| self.paths.contains(&directory.join(it)))
    }
}

/// Reads files, and remembers what it has read.
#[derive(Debug)]
pub struct Files {
    /// Hashes are keyed, so that none can be used to guess a secret.
    key: [u8; 32],
    addresses: Regex,
    /// Whether caches and backup files count. They do for reuse, because plugins send them.
    counts_noise: bool,
    /// With the moment at which the stamp was first seen, until it has settled.
    known: HashMap<PathBuf, (Digest, Option<Instant>)>,
    /// The hash of each file that was asked for.
    pub seen: BTreeMap<String, String>,
    /// The directories in which a change can matter.
    pub directories: BTreeSet<PathBuf>,
}

impl Files {
    pub fn new(key: [u8; 32]) -> Self {
        Self {
            key,
            addresses: Regex::new(ADDRESSES).expect("a constant pattern"),
            counts_noise: true,
            known: HashMap::new(),
            seen: BTreeMap::new(),
            directories: BTreeSet::new(),
        }
    }

    /// For noticing that a person has changed something: caches and backup files do not count.
    pub fn without_noise() -> Self {
        Self {
            counts_noise: false,
            ..Self::new([0; 32])
        }
    }

    #[must_use]
    pub(crate) fn with_key(self, key: [u8; 32]) -> Self {
        Self { key, ..self }
    }

    pub(super) fn ignores(&self, path: &Path) -> bool {
        let name = path.file_name().and_then(OsStr::to_str).unwrap_or_default();
        !self.counts_noise && (is_cache(name) || backup_of(name).is_some())
    }

    pub(super) fn of_text(&self, text: &str) -> Digest {
        Digest {
            content: short(blake3::keyed_hash(&self.key, text.as_bytes())),
            stamp: String::new(),
            reads_addresses: self.addresses.is_match(text.as_bytes()),
        }
    }

    /// `path` need not exist. Links are followed.
    pub(super) fn of_path(&mut self, path: &Path, left_out: &LeftOut) -> io::Result<Digest> {
        self.expect(path);
        self.walk(path, left_out, &mut Vec::new())
    }

    /// Notes the directory in which `path` is, or would appear.
    pub(super) fn expect(&mut self, path: &Path) {
        self.directories.extend(
            path.ancestors()
                .skip(1)
                .find(|it| it.is_dir())
                .map(PathBuf::from),
        );
    }

    fn walk(
        &mut self,
        path: &Path,
        left_out: &LeftOut,
        above: &mut Vec<PathBuf>,
    ) -> io::Result<Digest> {
        let meta = match path.metadata() {
            Err(error) if error.kind() == io::ErrorKind::PermissionDenied => return Err(error),
            Ok(meta) if meta.is_file() || meta.is_dir() => meta,
            _ => return Ok(self.of_text(&format!("{:?}", path.read_link().ok()))),
        };
        if meta.is_file() {
            if path.is_symlink() {
                self.directories
                    .extend(path.canonicalize()?.parent().map(PathBuf::from));
            }
            return self.file(path, &meta);
        }
        let real = path.canonicalize()?;
        if above.contains(&real) {
            return Ok(Digest::default());
        }
        self.directories.insert(real.clone());
        above.push(real);
        let names: BTreeSet<_> = fs::read_dir(path)?
            .map(|it| Ok(it?.file_name()))
            .collect::<io::Result<_>>()?;
        let (mut content, mut stamp, mut reads_addresses) = (
            blake3::Hasher::new_keyed(&self.key),
            blake3::Hasher::new(),
            false,
        );
        content.update(format!("{:?}", meta.permissions()).as_bytes());
        for name in names {
            let inner = path.join(&name);
            if self.ignores(&inner) || left_out.has(path, &name) {
                continue;
            }
            let digest = match inner.read_link() {
                Ok(target) if left_out.link_targets => self.of_text(&format!("{target:?}")),
                _ => self.walk(&inner, left_out, above)?,
            };
            content
                .update(name.as_encoded_bytes())
                .update(b"/")
                .update(digest.content.as_bytes());
            stamp.update(digest.stamp.as_bytes());
            reads_addresses |= digest.reads_addresses;
        }
        above.pop();
        Ok(Digest {
            content: short(content.finalize()),
            stamp: short(stamp.finalize()),
            reads_addresses,
        })
    }

    fn file(&mut self, path: &Path, meta: &Metadata) -> io::Result<Digest> {
        let stamp = stamp(path, meta);
        let known = self.known.get(path).filter(|it| it.0.stamp == stamp);
        let digest = match known {
            Some((digest, None)) => digest.clone(),
            _ => {
                let since = known.and_then(|it| it.1).unwrap_or_else(Instant::now);
                let unsettled = Some(since).filter(|it| it.elapsed() < SETTLED);
                let digest = Digest {
                    stamp,
                    ..self.read(path, meta)?
                };
                self.known.insert(path.into(), (digest.clone(), unsettled));
                digest
            }
        };
        self.seen
            .insert(path.display().to_string(), digest.content.clone());
        Ok(digest)
    }

    fn read(&self, path: &Path, meta: &Metadata) -> io::Result<Digest> {
        /// A longer file is data. Its beginning is enough to say whether it is code.
        const CODE: u64 = 1 << 20;
        let (mut file, mut head) = (File::open(path)?, Vec::new());
        (&mut file).take(CODE).read_to_end(&mut head)?;
        let mut hasher = blake3::Hasher::new_keyed(&self.key);
        hasher
            .update(format!("{:?}", meta.permissions()).as_bytes())
            .update(&head)
            .update_reader(file)?;
        Ok(Digest {
            content: short(hasher.finalize()),
            stamp: String::new(),
            reads_addresses: self.addresses.is_match(&head),
        })
    }
}

fn is_cache(name: &str) -> bool {
    [".git", "__pycache__", ".pytest_cache"].contains(&name)
}

/// The file for which an editor keeps the backup, swap or lock file `name`.
fn backup_of(name: &str) -> Option<&str> {
    let swapped = |ending| name.strip_prefix('.')?.strip_suffix(ending);
    name.strip_suffix('~')
        .or_else(|| name.strip_prefix(".#"))
        .or_else(|| [".swp", ".swx", ".swo"].into_iter().find_map(swapped))
}

fn stamp(path: &Path, meta: &Metadata) -> String {
    let Some(os::Change { number, time }) = os::last_change(path, meta) else {
        return format!("{} {:?}", meta.len(), meta.modified().ok());
    };
    let changed = (number, time.as_secs(), time.subsec_nanos());
    format!("{} {changed:?}", meta.len())
}

fn short(hash: blake3::Hash) -> String {
    hash.to_hex()[..32].into()
}

/// The files in `directory` that a pattern without a slash, such as `*.conf`, may mean.
pub(super) fn matching(directory: &Path, pattern: &str) -> Vec<PathBuf> {
    let parts: Vec<_> = pattern.split(['*', '?']).collect();
    let ([head, .., tail], true) = (&parts[..], pattern.contains(char::is_alphanumeric)) else {
        return Vec::new();
    };
    let fits = |it: &fs::DirEntry| {
        it.file_name()
            .to_str()
            .is_some_and(|name| name.starts_with(head) && name.ends_with(tail))
    };
    fs::read_dir(directory)
        .into_iter()
        .flatten()
        .flatten()
        .filter(fits)
        .map(|it| it.path())
        .filter(|it| it.is_file())
        .collect()
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    /// Runs each command in a new directory, and compares whether the directory's hash has changed.
    fn changes(mut files: Files, caches: bool, commands: &[(&str, bool)]) {
        let directory = tempfile::tempdir().unwrap();
        let paths = [directory.path().join("left-out")].into();
        let (left_out, mut last) = (
            LeftOut {
                paths,
                caches,
                link_targets: false,
            },
            String::new(),
        );
        for (command, changes) in commands {
            let status = std::process::Command::new("sh")
                .args(["-ec", command])
                .current_dir(&directory)
                .status();
            assert!(status.unwrap().success());
            let now = files.of_path(directory.path(), &left_out).unwrap().content;
            assert_eq!(now != last, *changes, "{command}");
            last = now;
        }
    }

    #[test]
    fn content_names_and_modes_count_and_times_do_not() {
        let commands = [
            ("echo 1 >a; ln -s . circle; mkfifo pipe", true),
            ("touch -d 2001-01-01 a", false),
            ("echo 2 >a; touch -d 2001-01-01 a", true),
            ("mkdir .kitchen", false),
            ("chmod +x a", true),
            ("mv a b", true),
            ("mkdir empty", true),
            ("rm b", true),
        ];
        changes(Files::new([0; 32]), false, &commands);
    }

    #[test]
    fn backups_and_caches_count_where_they_may_be_sent() {
        let commands = |backups, caches| {
            [
                ("touch a", true),
                ("touch a~", backups),
                ("touch .a.swp", backups),
                ("mkdir .git", caches),
                ("mkdir __pycache__", caches),
                ("touch left-out left-out~ .left-out.swp .#left-out", false),
            ]
        };
        changes(Files::new([0; 32]), false, &commands(true, true));
        changes(Files::new([0; 32]), true, &commands(true, false));
        changes(Files::without_noise(), false, &commands(false, false));
    }
}
