//! Runs the clean versions of scripts on the workstation.
//!
//! A script expects its own `$0`, working directory and neighbours, so a copy cannot simply run in
//! its place. Instead, `sh check.sh` becomes `sh -c 'eval "$(cat COPY)"' check.sh`. The scripts that
//! it runs in turn are treated in the same way.
//!
//! Paths with variables are guessed from the text. A wrong guess is harmless: the generated scripts
//! `resolve` and `execute` use a copy only for the very file from which it was made.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use banquet_sdk::Result;
use sha2::{Digest, Sha256};
use shell_words::quote;

use super::clean::{Head, Language, Script, refusal};
use super::lexer::{self, Command, EXPANSION};
use super::member::CHECK;
use super::sites::{self, Site, Usage};

/// Interpreters that read CRLF and a byte order mark themselves. Only their `#!` line needs help.
const TOLERANT_INTERPRETERS: &[&str] = &["python", "ruby", "perl", "node", "pwsh"];

/// `line`, changed to run clean copies. Returns `None` if all of its scripts are clean.
pub fn with_clean_scripts(
    kitchen_dir: &Path,
    directory: &Path,
    line: &str,
) -> Result<Option<Vec<u8>>> {
    let mut graph = Graph {
        directory,
        arguments: Vec::new(),
        nodes: BTreeMap::new(),
    };
    let calls = graph.calls(line.as_bytes(), None);
    let called = calls.concat();
    if called.is_empty() {
        return Ok(None);
    }
    let search = Search::new(directory, None, &[]);
    let commands = lexer::parse(line.as_bytes()).commands;
    let words = commands.iter().flat_map(|command| &command.words);
    let paths = words.flat_map(|word| search.expand(&word.value));
    graph.arguments = paths
        .filter(|it| !called.contains(it) && is_shell_script(it))
        .collect();
    graph.add_all(&calls)?;
    let affected = graph.affected();
    if affected.is_empty() {
        return Ok(None);
    }
    let mut hash = Sha256::new();
    for path in affected.iter().copied().chain([directory]) {
        hash.update(path.as_os_str().as_encoded_bytes());
    }
    let name = hex::encode(&hash.finalize()[..8]);
    // The copies stay, because a script may outlive its command in the background.
    let copies = Copies {
        place: std::path::absolute(kitchen_dir)?.join("scripts").join(name),
        affected,
    };
    let rewritten = copies.rewrite(line.as_bytes(), &calls)?;
    copies.write_all(&graph)?;
    Ok(rewritten)
}

/// The scripts that `line` may run when it starts in `directory`, by their canonical paths.
pub fn called_scripts(directory: &Path, line: &str) -> impl Iterator<Item = (PathBuf, Script)> {
    let mut graph = Graph {
        directory,
        arguments: Vec::new(),
        nodes: BTreeMap::new(),
    };
    // The run reports a script that cannot be read.
    graph.add_all(&graph.calls(line.as_bytes(), None)).ok();
    let nodes = graph.nodes.into_iter();
    nodes.map(|(path, node)| (path, node.script))
}

/// The files that each site of some code may run, in the order of the sites.
type Calls = Vec<Vec<PathBuf>>;

struct Node {
    script: Script,
    calls: Calls,
}

/// The scripts that a command may reach, by their canonical paths.
struct Graph<'a> {
    directory: &'a Path,
    /// Scripts that the command passes to another, which may run them as `"$1"`.
    arguments: Vec<PathBuf>,
    nodes: BTreeMap<PathBuf, Node>,
}

impl Graph<'_> {
    fn calls(&self, code: &[u8], own_path: Option<&Path>) -> Calls {
        let mut calls = Vec::new();
        let mut searches = BTreeMap::new();
        sites::visit(code, |site| {
            let search = searches
                .entry(site.scope.to_vec())
                .or_insert_with(|| Search::new(self.directory, own_path, site.commands));
            let mut files = search.files(site);
            if site.word.value.ends_with(EXPANSION) {
                files.extend_from_slice(&self.arguments);
            }
            calls.push(files);
        });
        calls
    }

    fn add_all(&mut self, calls: &[Vec<PathBuf>]) -> Result<()> {
        let (mut pending, mut seen) = (calls.concat(), BTreeSet::new());
        while let Some(path) = pending.pop() {
            if seen.insert(path.clone())
                && let Some(head) = Head::read(&path)
                && let Some(script) = Script::read(&path, head)?
            {
                let calls = self.calls(script.code(), Some(&path));
                pending.extend(calls.concat());
                self.nodes.insert(path, Node { script, calls });
            }
        }
        Ok(())
    }

    /// The scripts that differ from their clean versions, and those that lead to one.
    fn affected(&self) -> BTreeSet<&Path> {
        let mut affected = BTreeSet::new();
        loop {
            let count = affected.len();
            for (path, node) in &self.nodes {
                let mut called = node.calls.iter().flatten();
                if node.is_misread(path) || called.any(|file| affected.contains(file.as_path())) {
                    affected.insert(path.as_path());
                }
            }
            if affected.len() == count {
                return affected;
            }
        }
    }
}

impl Node {
    fn is_misread(&self, path: &Path) -> bool {
        let head = &self.script.head;
        // Bats removes carriage returns from its own tests.
        let is_read_by_bats = is_bats_file(path) && !head.has_mark;
        self.script.is_changed() && !is_read_by_bats
    }
}

fn is_shell_script(path: &Path) -> bool {
    Head::read(path).is_some_and(|head| head.language == Language::Shell)
}

fn is_bats_file(path: &Path) -> bool {
    path.extension().is_some_and(|it| it == "bats")
}

/// Guesses the files that the words of some code name.
struct Search {
    /// The directories from which a relative path may count.
    bases: BTreeSet<PathBuf>,
    /// The scripts that a variable may hold: those in assignments, arrays and `for` loops.
    named_scripts: Vec<PathBuf>,
    own_path: Option<PathBuf>,
}

impl Search {
    fn new(directory: &Path, own_path: Option<&Path>, commands: &[Command]) -> Self {
        let starts = [Some(directory), own_path.and_then(Path::parent)];
        let mut search = Self {
            bases: starts
                .into_iter()
                .flatten()
                .map(Path::to_path_buf)
                .collect(),
            named_scripts: Vec::new(),
            own_path: own_path.map(Path::to_path_buf),
        };
        let mut paths = BTreeSet::new();
        for command in commands {
            let has_word = |wanted| command.words.iter().any(|word| word.value == wanted);
            let lists_paths = command.is_array || ["cd", "pushd", "for"].into_iter().any(has_word);
            for word in &command.words {
                match word.value.split_once('=') {
                    Some((_, value)) => paths.extend(search.expand(value)),
                    None if lists_paths => paths.extend(search.expand(&word.value)),
                    None => {}
                }
            }
        }
        for path in paths {
            if path.is_dir() {
                search.bases.insert(path);
            } else if is_shell_script(&path) {
                search.named_scripts.push(path);
            }
        }
        search
    }

    fn files(&self, site: &Site<'_>) -> Vec<PathBuf> {
        let path = &site.word.value;
        if matches!(
            site.written,
            b"$0" | b"\"$0\"" | b"\"${0}\"" | b"\"${BASH_SOURCE[0]}\""
        ) {
            return Vec::from_iter(self.own_path.clone());
        }
        match site.usage {
            Usage::Bats => [self.expand(path), self.expand(&format!("{path}/*.bats"))].concat(),
            Usage::Load => [self.expand(path), self.expand(&format!("{path}.bash"))].concat(),
            _ if path.ends_with(EXPANSION) => self.named_scripts.clone(),
            _ => self.expand(path),
        }
    }

    /// The existing paths that `word` may mean. A variable before a slash may be any of the bases,
    /// and one in the file name counts as `*`.
    fn expand(&self, word: &str) -> Vec<PathBuf> {
        let (directory, name) = word.split_at(word.rfind('/').map_or(0, |at| at + 1));
        let directory = match directory.rsplit_once(EXPANSION) {
            Some((_, rest)) => rest.split_once('/').map_or("", |(_, rest)| rest),
            None => directory,
        };
        if name.ends_with(EXPANSION) {
            return Vec::new();
        }
        let pattern = name.replace(EXPANSION, "*");
        let mut paths = Vec::new();
        for directory in self.bases.iter().map(|base| base.join(directory)) {
            let Some((prefix, rest)) = pattern.split_once('*') else {
                paths.push(directory.join(name));
                continue;
            };
            let suffix = rest.rsplit('*').next().unwrap_or_default();
            for entry in std::fs::read_dir(directory).into_iter().flatten().flatten() {
                let name = entry.file_name().to_string_lossy().into_owned();
                if name.starts_with(prefix) && name.ends_with(suffix) {
                    paths.push(entry.path());
                }
            }
        }
        paths
            .iter()
            .filter_map(|it| it.canonicalize().ok())
            .collect()
    }
}

/// The directory with the copies for one set of scripts.
struct Copies<'a> {
    place: PathBuf,
    affected: BTreeSet<&'a Path>,
}

impl Copies<'_> {
    fn quoted(&self, name: &str) -> String {
        quote(&self.place.join(name).to_string_lossy()).into_owned()
    }

    /// The arguments that make a shell run the copy of its `$0`.
    fn loader(&self) -> String {
        let resolve = self.quoted("resolve");
        let code = format!(r#"eval "$(cat -- "$(sh {resolve} "$0")" || echo exit 127)""#);
        format!("-c {}", quote(&code))
    }

    fn rewrite(&self, code: &[u8], calls: &[Vec<PathBuf>]) -> Result<Option<Vec<u8>>> {
        let (mut calls, mut refused) = (calls.iter(), None);
        let rewritten = sites::rewrite(code, b"", &mut |site| {
            let files = calls.next()?;
            let file = files
                .iter()
                .find(|it| self.affected.contains(it.as_path()))?;
            let (before, after) = match site.usage {
                Usage::Execute => (format!("sh {} ", self.quoted("execute")), ""),
                Usage::Interpret => (format!("{} ", self.loader()), ""),
                Usage::Source if !site.word.value.contains('*') && !is_bats_file(file) => {
                    (format!("\"$(sh {} ", self.quoted("resolve")), ")\"")
                }
                Usage::Source | Usage::Bats | Usage::Load => {
                    refused = Some(file);
                    return None;
                }
            };
            Some([before.as_bytes(), site.written, after.as_bytes()].concat())
        });
        refused.map_or(Ok(rewritten), |file| {
            Err(refusal(file, "it or a file that it loads was saved for Windows, and the command cannot be given a clean copy"))
        })
    }

    fn write_all(&self, graph: &Graph<'_>) -> Result<()> {
        banquet_system::private::directory(&self.place)?;
        let (mut resolve, mut execute) = (format!("{CHECK}\n"), String::new());
        for (index, path) in self.affected.iter().enumerate() {
            let Node { script, calls } = &graph.nodes[*path];
            let original = quote(&path.to_string_lossy()).into_owned();
            let (saved, copy) = (format!("{index}.saved"), format!("{index}.sh"));
            // The command may have replaced the file since it was read.
            let is_same = format!(
                r#"[ "$1" -ef {original} ] && {{ cmp -s "$1" {}; [ $? -ne 1 ]; }}"#,
                self.quoted(&saved)
            );
            let mut interpreter = interpreter(path, script)?;
            if script.head.language != Language::Other {
                let code = self.rewrite(script.code(), calls)?;
                let code = code.as_deref().unwrap_or(script.code());
                self.write(&copy, &with_bash_source(code, index, &original))?;
                let copy = self.quoted(&copy);
                let _ = writeln!(resolve, "if {is_same}; then printf %s {copy}; exit; fi");
                let _ = write!(interpreter, " {}", self.loader());
            }
            self.write(&saved, &script.saved)?;
            let _ = writeln!(
                execute,
                r#"if [ -x "$1" ] && {is_same}; then exec {interpreter} "$@"; fi"#
            );
        }
        self.write("resolve", (resolve + "kitchen_script \"$1\"\n").as_bytes())?;
        self.write("execute", (execute + "exec \"$@\"\n").as_bytes())
    }

    /// Replaces the file atomically, because another command may be reading it.
    fn write(&self, name: &str, bytes: &[u8]) -> Result<()> {
        Ok(banquet_system::files::replace(
            &self.place.join(name),
            bytes,
        )?)
    }
}

/// The quoted words of the interpreter. Fails if the script would not run as its clean version.
fn interpreter(path: &Path, script: &Script) -> Result<String> {
    let head = &script.head;
    let program = head.program().unwrap_or("sh");
    let is_tolerant = TOLERANT_INTERPRETERS
        .iter()
        .any(|it| program.starts_with(it));
    let obstacle = if is_bats_file(path) || program == "bats" {
        Some("Bats reads the file itself")
    } else if head.language == Language::Other {
        (!is_tolerant).then_some("its interpreter reads the file itself")
    } else if script.has_payload() {
        Some("it reads binary data from its own file")
    } else {
        let counts_callers = script.code().windows(13).any(|it| it == b"#BASH_SOURCE[");
        counts_callers.then_some("it counts the items of BASH_SOURCE")
    };
    if let Some(obstacle) = obstacle {
        let reason = format!("it or a file that it loads was saved for Windows, and {obstacle}");
        return Err(refusal(path, reason));
    }
    // After `-` or `--`, a shell would take `-c` for a file.
    let words = head
        .interpreter
        .iter()
        .filter(|it| *it != "-" && *it != "--");
    Ok(match head.program() {
        Some(_) => shell_words::join(words),
        None => program.into(),
    })
}

/// `code`, in which `BASH_SOURCE` names the user's file and not the copy.
fn with_bash_source(code: &[u8], index: usize, original: &str) -> Vec<u8> {
    const NAME: &[u8] = b"BASH_SOURCE";
    let variable = format!("kitchen_source_{index}");
    let (mut replaced, mut rest, mut is_used) = (Vec::new(), code, false);
    while let Some(at) = rest.windows(NAME.len()).position(|it| it == NAME) {
        let (before, after) = (&rest[..at], &rest[at + NAME.len()..]);
        rest = after.strip_prefix(b"[0]").unwrap_or(after);
        let continues = |byte: &u8| byte.is_ascii_alphanumeric() || b"_[".contains(byte);
        replaced.extend_from_slice(before);
        if (before.ends_with(b"$") || before.ends_with(b"${"))
            && !rest.first().is_some_and(continues)
        {
            replaced.extend_from_slice(variable.as_bytes());
            is_used = true;
        } else {
            replaced.extend_from_slice(NAME);
            rest = after;
        }
    }
    let definition = format!(
        r#"case ${{BASH_SOURCE:-$0}} in "$0") {variable}=$0;; *) {variable}={original};; esac; "#
    );
    let definition = if is_used { definition.as_bytes() } else { b"" };
    [definition, &replaced, rest].concat()
}
