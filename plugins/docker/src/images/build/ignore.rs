//! The patterns of a `.dockerignore`, read as Docker does (moby/patternmatcher): relative to the
//! context's root, the last that matches a path or a directory above it decides, `!` takes back.

use std::io;
use std::path::{Path, PathBuf};

use banquet_system::files::{if_exists, walk};
use banquet_system::os::slashed;
use banquet_system::text::from_bytes;
use regex::Regex;

/// The kitchen's own directory changes all the time and belongs into no image.
pub const KITCHEN_DIR: &str = ".kitchen";

/// What is left out of a context.
pub struct Ignored(Vec<Pattern>);

struct Pattern {
    regex: Regex,
    /// False after `!`.
    ignores: bool,
    /// What each path that matches begins with.
    fixed_start: String,
}

/// The file with the patterns for one Dockerfile.
pub fn own_ignore_file(dockerfile: &Path) -> PathBuf {
    let mut name = dockerfile.as_os_str().to_owned();
    name.push(".dockerignore");
    name.into()
}

impl Ignored {
    /// The patterns of `DOCKERFILE.dockerignore`, else of the context's `.dockerignore`.
    pub fn read(context: &Path, dockerfile: Option<&Path>) -> io::Result<Self> {
        let own = dockerfile.map(own_ignore_file);
        for path in own.into_iter().chain([context.join(".dockerignore")]) {
            if let Some(bytes) = if_exists(std::fs::read(&path))? {
                return Self::parse(&from_bytes(&bytes));
            }
        }
        Self::parse("")
    }

    fn parse(text: &str) -> io::Result<Self> {
        let mut patterns = Vec::new();
        for line in text.lines() {
            // A comment begins its line: after a space `#` belongs to a name.
            if line.starts_with('#') || line.trim().is_empty() {
                continue;
            }
            let line = line.trim();
            let (pattern, ignores) = match line.strip_prefix('!') {
                Some(pattern) => (pattern.trim(), false),
                None => (line, true),
            };
            if pattern.is_empty() {
                return Err(invalid(line, "a name is missing after `!`"));
            }
            let pattern = clean(&slashed(pattern.as_ref()));
            let fixed_start = pattern.split(['*', '?', '[', '\\']).next();
            patterns.push(Pattern {
                regex: compiled(&pattern)?,
                ignores,
                fixed_start: fixed_start.unwrap_or_default().into(),
            });
        }
        Ok(Self(patterns))
    }

    pub fn ignores(&self, path: &Path) -> bool {
        let above = path.ancestors().map(slashed);
        let parts: Vec<String> = above.take_while(|part| !part.is_empty()).collect();
        let matches = |pattern: &Regex| parts.iter().any(|part| pattern.is_match(part));
        let mut latest_first = self.0.iter().rev();
        latest_first
            .find(|pattern| matches(&pattern.regex))
            .is_some_and(|pattern| pattern.ignores)
    }

    /// Whether `path`, or something below it, can be a part of the context.
    pub fn may_send(&self, path: &Path) -> bool {
        let directory = slashed(path) + "/";
        let takes_back = |pattern: &Pattern| {
            let start = &pattern.fixed_start;
            !pattern.ignores && (directory.starts_with(start) || start.starts_with(&directory))
        };
        !self.ignores(path) || self.0.iter().any(takes_back)
    }

    /// Everything below `root` that is not ignored or in a `.kitchen`, directories before what is in them.
    pub fn list(&self, root: &Path) -> io::Result<Vec<PathBuf>> {
        let relative = |path: &Path| path.strip_prefix(root).unwrap_or(path).to_owned();
        let entries = walk(root, |entry| {
            entry.file_name() != KITCHEN_DIR && self.may_send(&relative(entry.path()))
        });
        let mut found = Vec::new();
        for entry in entries {
            found.push(relative(entry?.path()));
        }
        found.retain(|path| !self.ignores(path));
        found.sort();
        Ok(found)
    }
}

/// The pattern without `.`, `..` and needless slashes.
fn clean(pattern: &str) -> String {
    let mut parts: Vec<&str> = Vec::new();
    for part in pattern.split('/') {
        match part {
            "" | "." => {}
            ".." if parts.last().is_some_and(|last| *last != "..") => drop(parts.pop()),
            ".." if pattern.starts_with('/') => {}
            part => parts.push(part),
        }
    }
    parts.join("/")
}

/// `*` and `?` stay within a name, `**` goes through directories; braces mean themselves.
fn compiled(pattern: &str) -> io::Result<Regex> {
    let mut text = String::from("^");
    let mut rest = pattern.chars().peekable();
    while let Some(next) = rest.next() {
        match next {
            '*' if rest.next_if_eq(&'*').is_some() => {
                rest.next_if_eq(&'/');
                text.push_str(match rest.peek() {
                    Some(_) => "(?:.*/)?",
                    None => ".*",
                });
            }
            '*' => text.push_str("[^/]*"),
            '?' => text.push_str("[^/]"),
            '[' | ']' | '-' | '^' => text.push(next),
            '\\' => {
                let escaped = rest.next().unwrap_or('\\');
                text.push_str(&regex::escape(&escaped.to_string()));
            }
            plain => text.push_str(&regex::escape(&plain.to_string())),
        }
    }
    text.push('$');
    Regex::new(&text).map_err(|_| invalid(pattern, "it is no pattern"))
}

fn invalid(pattern: &str, why: &str) -> io::Error {
    let text = format!(".dockerignore: {pattern}: {why}");
    io::Error::new(io::ErrorKind::InvalidData, text)
}

#[cfg(test)]
mod tests {
    use super::super::tests::project;
    use super::*;

    fn listed(files: &[(&str, &str)]) -> Vec<String> {
        let root = project(files);
        let dockerfile = root.path().join("Dockerfile");
        let ignored = Ignored::read(root.path(), Some(&dockerfile)).unwrap();
        let paths = ignored.list(root.path()).unwrap();
        let files = paths.iter().filter(|path| root.path().join(path).is_file());
        files
            .map(|path| path.to_str().unwrap().to_owned())
            .collect()
    }

    #[test]
    fn patterns_start_at_the_root() {
        let files = [
            (
                ".dockerignore",
                "# logs\n*.log\n/tmp/\nsub/*.txt\n**/deep.bin\n",
            ),
            ("a.log", ""),
            ("sub/a.log", ""),
            ("sub/b.txt", ""),
            ("sub/c/deep.bin", ""),
            ("tmp/x", ""),
            ("kept", ""),
            (".kitchen/logs/x.log", ""),
        ];
        assert_eq!(listed(&files), [".dockerignore", "kept", "sub/a.log"]);
    }

    #[test]
    fn the_last_pattern_decides_and_takes_back_what_is_deep_inside() {
        let files = [
            (".dockerignore", "*\n!keep/this\nkeep/this/not\n"),
            ("other", ""),
            ("keep/this/a", ""),
            ("keep/this/not", ""),
            ("keep/that", ""),
        ];
        assert_eq!(listed(&files), ["keep/this/a"]);
    }

    #[test]
    fn no_pattern_takes_back_a_kitchen_directory() {
        let files = [
            (".dockerignore", "*\n!**/*.yml\n"),
            ("a.yml", ""),
            (".kitchen/state.yml", ""),
            ("part/.kitchen/state.yml", ""),
        ];
        assert_eq!(listed(&files), ["a.yml"]);
    }

    #[test]
    fn a_dockerfile_may_have_patterns_of_its_own() {
        let files = [
            (".dockerignore", "b\n"),
            ("Dockerfile.dockerignore", "*\n!b\n"),
            ("a", ""),
            ("b", ""),
        ];
        assert_eq!(listed(&files), ["b"]);
    }

    /// Rows of moby/patternmatcher's own tests, and where globs of other programs differ.
    #[test]
    fn patterns_match_as_dockers_do() {
        for (pattern, path, ignored) in [
            ("**", "dir/file", true),
            ("**/", "file", true),
            ("**/**", "dir/file", true),
            ("dir/**", "dir/dir2/file", true),
            ("**/file", "dir/dir/file", true),
            ("a**/*.txt", "abc/def.txt", true),
            ("a/**/b", "a/c/d/b", true),
            ("a/**/b", "a/b", true),
            ("a[b-d]e", "ae", false),
            ("a[b-d]e", "ace", true),
            ("a[^b-d]e", "aze", true),
            ("a?c", "a/c", false),
            ("a\\*b", "a*b", true),
            ("a\\*b", "acb", false),
            ("{a,b}", "a", false),
            ("{a,b}", "{a,b}", true),
            ("./dir/../file/", "file", true),
            ("file", "file/below", true),
            (".*", ".foo", true),
            ("abc.def", "abcdef", false),
            (" #x", "#x", true),
            ("#x", "#x", false),
            ("*\n! file", "file", false),
        ] {
            let ignores = Ignored::parse(pattern).unwrap().ignores(Path::new(path));
            assert_eq!(ignores, ignored, "{pattern} {path}");
        }
        for pattern in ["[", "!"] {
            assert!(Ignored::parse(pattern).is_err(), "{pattern}");
        }
    }
}
