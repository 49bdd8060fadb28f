//! File names and modes on their way between the workstation and a Linux machine.

use std::borrow::Cow;
use std::collections::HashMap;
use std::ffi::{OsStr, OsString};
use std::io::Read;
use std::path::{MAIN_SEPARATOR, Path, PathBuf};

use super::{IS_MACOS, IS_WINDOWS, is_same_file};

/// `path` with `/` between its parts, as machines, patterns and Ruby write it.
pub fn slashed(path: &Path) -> String {
    path.to_string_lossy().replace(MAIN_SEPARATOR, "/")
}

/// A key that is equal for names which are one file on the usual file system of the workstation.
pub fn file_name_key(name: &str) -> Cow<'_, str> {
    if IS_MACOS || IS_WINDOWS {
        name.to_lowercase().into()
    } else {
        name.into()
    }
}

/// Splits a drive such as `C:` off a path of Windows. The first part is empty without a drive.
pub fn split_drive(text: &str) -> (&str, &str) {
    match text.as_bytes() {
        [letter, b':', b'\\' | b'/', ..] if letter.is_ascii_alphabetic() => text.split_at(2),
        _ => ("", text),
    }
}

/// Splits a list of paths at each colon. On Windows, the colon of a drive separates nothing.
pub fn split_paths(list: &str) -> Vec<&str> {
    split_paths_on(IS_WINDOWS, list)
}

fn split_paths_on(is_windows: bool, list: &str) -> Vec<&str> {
    let (mut paths, mut rest) = (Vec::new(), list);
    loop {
        let drive = if is_windows {
            split_drive(rest).0.len()
        } else {
            0
        };
        let Some(end) = rest[drive..].find(':').map(|it| drive + it) else {
            paths.push(rest);
            return paths;
        };
        paths.push(&rest[..end]);
        rest = &rest[end + 1..];
    }
}

/// The mode on Linux of a file from a system without modes. Scripts and programs are executable.
pub fn portable_mode(path: &Path) -> u32 {
    let mut head = Vec::new();
    // A file that cannot be read fails when its content is sent.
    let _ = std::fs::File::open(path).and_then(|file| file.take(8).read_to_end(&mut head));
    let is_script = crate::text::from_bytes(&head).starts_with("#!")
        || path.extension().is_some_and(|it| it == "sh");
    if is_script || head.starts_with(b"\x7fELF") || path.is_dir() {
        0o755
    } else {
        0o644
    }
}

/// Gives each path of an archive a path of its own below a directory of the workstation.
///
/// Where the file system ignores case, the second of `README` and `readme` becomes `readme~2`. On
/// Windows and macOS, what is not allowed in a name is written as `%` and its code.
pub struct LocalNames {
    root: PathBuf,
    /// The number and local name of each entry, by the number of its directory and its name there.
    entries: HashMap<(usize, OsString), (usize, OsString)>,
    /// The first local name and the count of spellings, by directory and name in lower case.
    spellings: HashMap<(usize, String), (OsString, usize)>,
    is_same_file: fn(&Path, &Path) -> bool,
    is_windows: bool,
}

impl LocalNames {
    /// For an archive that is unpacked into `root`.
    pub fn new(root: &Path) -> Self {
        Self {
            root: root.into(),
            entries: HashMap::new(),
            spellings: HashMap::new(),
            is_same_file,
            is_windows: IS_WINDOWS,
        }
    }

    /// The parts of the local path. The earlier entries must have been written.
    pub fn resolve(&mut self, parts: &[OsString]) -> Vec<OsString> {
        let (mut parent, mut directory) = (0, self.root.clone());
        let mut resolved = Vec::new();
        for part in parts {
            let key = (parent, part.clone());
            let entry = self.entries.get(&key).cloned().unwrap_or_else(|| {
                let entry = (
                    self.entries.len() + 1,
                    self.new_name(parent, &directory, part),
                );
                self.entries.insert(key, entry.clone());
                entry
            });
            parent = entry.0;
            directory.push(&entry.1);
            resolved.push(entry.1);
        }
        resolved
    }

    fn new_name(&mut self, parent: usize, directory: &Path, part: &OsStr) -> OsString {
        let mut name: OsString = if self.is_windows {
            escape_for_windows(&part.to_string_lossy()).into()
        } else if IS_MACOS {
            escape_for_macos(part.as_encoded_bytes()).into()
        } else {
            part.to_owned()
        };
        let key = (parent, name.to_string_lossy().to_lowercase());
        let (first, count) = self.spellings.entry(key).or_insert((name.clone(), 0));
        *count += 1;
        if *count > 1 && (self.is_same_file)(&directory.join(first), &directory.join(&name)) {
            name.push(format!("~{count}"));
        }
        name
    }
}

/// APFS refuses a name that is not UTF-8.
fn escape_for_macos(name: &[u8]) -> String {
    let mut escaped = String::new();
    for chunk in name.utf8_chunks() {
        escaped.push_str(chunk.valid());
        escaped.extend(chunk.invalid().iter().map(|byte| format!("%{byte:02X}")));
    }
    escaped
}

fn escape_for_windows(name: &str) -> String {
    let stem = name.split('.').next().unwrap_or_default().to_uppercase();
    let is_device = matches!(
        stem.trim_end().as_bytes(),
        b"CON"
            | b"PRN"
            | b"AUX"
            | b"NUL"
            | b"CONIN$"
            | b"CONOUT$"
            | [b'C', b'O', b'M', b'0'..=b'9']
            | [b'L', b'P', b'T', b'0'..=b'9']
    );
    let escape = |(index, character): (usize, char)| {
        let is_refused = r#"<>:"\|?*"#.contains(character)
            || character.is_ascii_control()
            || (is_device && index == 0)
            || (index + 1 == name.len() && ". ".contains(character));
        if is_refused {
            format!("%{:02X}", u32::from(character))
        } else {
            character.into()
        }
    };
    name.char_indices().map(escape).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn resolve(names: &mut LocalNames, path: &str) -> String {
        let parts: Vec<OsString> = path.split('/').map(Into::into).collect();
        slashed(&PathBuf::from_iter(names.resolve(&parts)))
    }

    #[test]
    fn names_that_differ_in_case_stay_apart_where_case_is_ignored() {
        let mut names = LocalNames {
            is_same_file: |first, second| first.as_os_str().eq_ignore_ascii_case(second),
            ..LocalNames::new(Path::new("root"))
        };
        let paths = ["Log/a", "log/a", "LOG", "Log/A", "log/b", "Log/a"];
        let expected = ["Log/a", "log~2/a", "LOG~3", "Log/A~2", "log~2/b", "Log/a"];
        assert_eq!(paths.map(|it| resolve(&mut names, it)), expected);
    }

    #[test]
    fn names_are_kept_where_case_counts() {
        let mut names = LocalNames {
            is_same_file: |_, _| false,
            ..LocalNames::new(Path::new("root"))
        };
        assert_eq!(["A", "a"].map(|it| resolve(&mut names, it)), ["A", "a"]);
    }

    #[test]
    fn names_that_windows_refuses_or_misreads_are_escaped() {
        for (name, expected) in [
            ("12:00.log", "12%3A00.log"),
            ("C:evil", "C%3Aevil"),
            ("nul.txt", "%6Eul.txt"),
            ("COM1", "%43OM1"),
            ("end.", "end%2E"),
            ("console ü.log", "console ü.log"),
        ] {
            assert_eq!(escape_for_windows(name), expected);
        }
    }

    #[test]
    fn bytes_that_macos_refuses_are_escaped() {
        assert_eq!(escape_for_macos(b"caf\xe9.log"), "caf%E9.log");
        assert_eq!(escape_for_macos("café: 5%".as_bytes()), "café: 5%");
    }

    #[test]
    fn scripts_programs_and_directories_are_executable() {
        let root = tempfile::tempdir().unwrap();
        for (name, content, expected) in [
            ("run", "#!/bin/sh\r\n", 0o755),
            ("marked", "\u{feff}#!/bin/sh", 0o755),
            ("setup.sh", "echo", 0o755),
            ("program", "\x7fELF", 0o755),
            ("site.conf", "# comment", 0o644),
        ] {
            std::fs::write(root.path().join(name), content).unwrap();
            assert_eq!(portable_mode(&root.path().join(name)), expected, "{name}");
        }
        assert_eq!(portable_mode(root.path()), 0o755);
    }

    #[test]
    fn a_letter_before_a_separator_is_a_drive_only_on_windows() {
        let split = |list| split_paths_on(true, list);
        assert_eq!(
            split(r"C:\my data:/data:ro"),
            [r"C:\my data", "/data", "ro"]
        );
        assert_eq!(split("site:D:/modules"), ["site", "D:/modules"]);
        assert_eq!(split("cache:/data"), ["cache", "/data"]);
        assert_eq!(split_paths_on(false, "c:/data"), ["c", "/data"]);
    }
}
