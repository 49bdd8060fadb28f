//! The code is built as ARCHITECTURE.md says: its table has what each folder may use.

mod layers;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

fn read(path: &Path) -> String {
    std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// What each folder may use, by the folder's path.
fn table() -> BTreeMap<String, BTreeSet<String>> {
    let text = read(&root().join("ARCHITECTURE.md"));
    // What is between backticks.
    let names = |cell: &str| {
        let names = cell.split('`').skip(1).step_by(2);
        let names = names.map(|name| name.trim_end_matches('/').to_owned());
        names.collect::<Vec<_>>()
    };
    let rows = text.lines().filter_map(|line| {
        let cells: Vec<&str> = line.split('|').collect();
        let [_, folder, _, uses, _] = cells.as_slice() else {
            return None;
        };
        let folder = names(folder).into_iter().next()?;
        Some((folder, names(uses).into_iter().collect()))
    });
    rows.collect()
}

/// The crates of the workspace that the manifest in `folder` names, and whether for tests alone.
fn dependencies(folder: &Path) -> Vec<(bool, String)> {
    let manifest = read(&folder.join("Cargo.toml"));
    let mut section = "";
    let mut found = Vec::new();
    for line in manifest.lines() {
        if line.starts_with('[') {
            section = line;
        }
        let is_one = section.ends_with("dependencies]");
        if let Some(name) = line.strip_prefix("banquet-").filter(|_| is_one) {
            let name = name.split(['.', ' ', '=']).next().unwrap_or_default();
            // `banquet-test-kit` is in `tests/kit`.
            let (name, places) = match name.strip_prefix("test-") {
                Some(folder) => (folder, &["tests"][..]),
                None => (name, &["crates", "plugins", "tests"][..]),
            };
            let place = places.iter().find(|place| {
                let folder = root().join(place).join(name);
                folder.is_dir()
            });
            let place = place.unwrap_or_else(|| panic!("{line}: there is no such crate"));
            found.push((section.contains("dev-"), format!("{place}/{name}")));
        }
    }
    found
}

#[test]
fn crates_depend_on_what_is_below_them() {
    let table = table();
    for place in ["crates", "plugins"] {
        for entry in std::fs::read_dir(root().join(place)).unwrap() {
            let folder = entry.unwrap().path();
            if !folder.join("Cargo.toml").is_file() {
                // A plugin in another language.
                continue;
            }
            let name = folder.file_name().unwrap().to_str().unwrap();
            let row = match place {
                "plugins" => "plugins/<technology>".to_owned(),
                _ => format!("{place}/{name}"),
            };
            let allowed = table
                .get(&row)
                .unwrap_or_else(|| panic!("{row} has no row"));
            for (for_tests, used) in dependencies(&folder) {
                // Tests of plugins need machines, which others make; none needs the kitchen.
                let may = allowed.contains(&used) || (for_tests && used != "crates/core");
                assert!(may, "{place}/{name} may not use {used}");
            }
        }
    }
}

#[test]
fn test_kit_is_only_for_tests_and_uses_only_the_sdk() {
    for (for_tests, used) in dependencies(&root().join("tests/kit")) {
        let is_shared =
            ["crates/system", "crates/network", "tests/macros"].contains(&used.as_str());
        let is_allowed = for_tests || is_shared || used.starts_with("crates/sdk");
        assert!(is_allowed, "tests/kit may not use {used}");
    }
    let mut uses = dependencies(&root());
    uses.retain(|(_, used)| used == "tests/kit");
    assert!(uses.contains(&(true, "tests/kit".into())));
    // The other entry is its declaration in `[workspace.dependencies]`.
    assert_eq!(uses.len(), 2, "the product may not use tests/kit");
}

/// A source file without comments and tests.
struct File {
    /// `["run", "fault"]` for `run/fault/mod.rs`.
    module: Vec<String>,
    text: String,
    /// Paths of all `use` lines, and whether they are handed on to others (`pub use`).
    uses: Vec<(bool, Vec<String>)>,
}

fn files(source: &Path) -> Vec<File> {
    let (mut files, mut folders) = (Vec::new(), vec![source.to_path_buf()]);
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            let name = path.file_stem().unwrap().to_str().unwrap();
            if name.ends_with("tests") {
                continue;
            }
            if path.is_dir() {
                folders.push(path);
            } else if path.extension().is_some_and(|it| it == "rs") {
                files.push(File::read(source, &path));
            }
        }
    }
    files
}

impl File {
    fn read(source: &Path, path: &Path) -> Self {
        let module = path.strip_prefix(source).unwrap().with_extension("");
        let module = module.iter().map(|it| it.to_str().unwrap().to_owned());
        let module = module.filter(|it| it != "mod" && it != "lib").collect();
        let all = read(path);
        let all = all.split("\nmod tests {").next().unwrap();
        let mut starts = vec!["crate::".to_owned(), "super::".to_owned()];
        let (mut text, mut uses) = (String::new(), Vec::new());
        let mut lines = all.lines();
        while let Some(line) = lines.next() {
            let words = line.strip_prefix("pub").unwrap_or(line);
            let words = words.split_once(") ").map_or(words, |(_, words)| words);
            let words = words.trim_start();
            if let Some(tree) = words.strip_prefix("use ") {
                let mut tree = tree.to_owned();
                while !tree.ends_with(';') {
                    tree += lines.next().expect("the end of `use`").trim();
                }
                flatten(tree.trim_end_matches(';'), &mut Vec::new(), &mut |path| {
                    uses.push((line.starts_with("pub"), path));
                });
            } else if let Some(child) = words.strip_prefix("mod ") {
                starts.push(child.replace(';', "::"));
            } else if !line.trim_start().starts_with("//") {
                text += line;
                text.push('\n');
            }
        }
        for start in &starts {
            for (at, _) in text.match_indices(start.as_str()) {
                let is_word = |it: char| it.is_alphanumeric() || it == '_' || it == ':';
                if !text[..at].ends_with(is_word) {
                    let path = text[at..].split(|it| !is_word(it)).next().unwrap();
                    let path = path.split("::").filter(|it| !it.is_empty());
                    uses.push((false, path.map(str::to_owned).collect()));
                }
            }
        }
        Self { module, text, uses }
    }

    /// The path from the root of the crate; none where it leads out of the crate.
    fn absolute(&self, path: &[String], all: &BTreeMap<&[String], &Self>) -> Option<Vec<String>> {
        let mut base = self.module.clone();
        let mut rest = path;
        match path.first()?.as_str() {
            "crate" => (base, rest) = (Vec::new(), &path[1..]),
            "self" => rest = &path[1..],
            "super" => {
                while rest.first().is_some_and(|it| it == "super") {
                    base.pop();
                    rest = &rest[1..];
                }
            }
            child => {
                let below = [&base[..], &[child.to_owned()]].concat();
                all.get(&below[..])?;
            }
        }
        Some([&base[..], rest].concat())
    }
}

/// Gives each path of a tree like `a::{b, c::{self, D as E}}`.
fn flatten(tree: &str, before: &mut Vec<String>, found: &mut impl FnMut(Vec<String>)) {
    let tree = tree.trim().trim_end_matches(',');
    let depth = before.len();
    match tree.split_once('{') {
        Some((head, _)) if !head.contains(',') && tree.ends_with('}') => {
            before.extend(
                head.split("::")
                    .map(str::trim)
                    .filter(|it| !it.is_empty())
                    .map(str::to_owned),
            );
            let inner = &tree[head.len() + 1..tree.len() - 1];
            let (mut level, mut start) = (0, 0);
            for (at, character) in inner.char_indices().chain([(inner.len(), ',')]) {
                match character {
                    '{' => level += 1,
                    '}' => level -= 1,
                    ',' if level == 0 && !inner[start..at].trim().is_empty() => {
                        flatten(&inner[start..at], before, found);
                        start = at + 1;
                    }
                    _ => {}
                }
            }
        }
        _ => {
            let path = tree.split(" as ").next().unwrap_or_default().split("::");
            let path = path.map(str::trim).filter(|it| *it != "self" || depth == 0);
            found(
                before
                    .iter()
                    .cloned()
                    .chain(path.map(str::to_owned))
                    .collect(),
            );
        }
    }
    before.truncate(depth);
}

/// The module of the file that has what `path` names, also where others hand it on.
fn defined_in<'a>(path: &[String], all: &BTreeMap<&'a [String], &'a File>) -> &'a [String] {
    let prefix = (0..=path.len())
        .rev()
        .find_map(|end| all.get_key_value(&path[..end]));
    let (module, file) = prefix.expect("the root is a module");
    let Some(name) = path.get(module.len()) else {
        return module;
    };
    let handed_on = file.uses.iter().find_map(|(is_public, path)| {
        let is_it = *is_public && path.last() == Some(name);
        is_it.then(|| file.absolute(path, all))?
    });
    match handed_on {
        Some(next) if next != path => defined_in(&next, all),
        _ => module,
    }
}

#[test]
fn folders_use_what_their_row_has() {
    let table = table();
    for source in ["src", "crates/core/src"] {
        for file in files(&root().join(source)) {
            let Some(room) = file.module.first() else {
                continue;
            };
            let Some(allowed) = table.get(&format!("{source}/{room}")) else {
                // `session.rs` and `main.rs` may use everything.
                assert_eq!(file.module.len(), 1, "{source}/{room} has no row");
                continue;
            };
            for (is_public, path) in &file.uses {
                // The library's guide shows it in `run`.
                if *is_public && path.last().is_some_and(|name| name == "asker_main") {
                    continue;
                }
                // `crate::TEST_KITCHEN` is no room.
                if let [first, used, ..] = path.as_slice()
                    && first == "crate"
                    && used != room
                    && used.starts_with(char::is_lowercase)
                {
                    let place = file.module.join("/");
                    assert!(
                        allowed.contains(used),
                        "{source}/{place} may not use {used}"
                    );
                }
            }
        }
    }
}

#[test]
fn folders_of_the_core_form_no_circle() {
    let prefix = "crates/core/src/";
    let rows: Vec<(Vec<String>, Vec<Vec<String>>)> = table()
        .into_iter()
        .filter_map(|(folder, used)| {
            let folder = folder.strip_prefix(prefix)?.to_owned();
            let is_circle_of_steps = |name: &String| folder == "matrix" && name == "step";
            let used = used.into_iter().filter(|name| !is_circle_of_steps(name));
            let used = used.map(|name| vec![name]).collect();
            Some((vec![folder], used))
        })
        .collect();
    // What the row of `session.rs` names is what it may not use.
    let is_row =
        |name: &&Vec<String>| name[0] != "session.rs" && rows.iter().any(|row| row.0 == **name);
    let folders: Uses<'_> = rows
        .iter()
        .map(|(folder, used)| {
            (
                &folder[..],
                used.iter().filter(is_row).map(Vec::as_slice).collect(),
            )
        })
        .collect();
    assert!(folders.len() > 15, "{folders:?}");
    for folder in folders.keys() {
        assert!(!leads_to(&folders, folder, folder), "{folder:?}");
    }
}

#[test]
fn parts_of_the_server_do_not_use_each_other_in_a_circle() {
    let files = files(&root().join("src"));
    let is_part = |module: &&[String]| module.len() > 1 && module[0] == "serve";
    let mut parts = Uses::new();
    for (file, used) in uses(&files).into_iter().filter(|it| is_part(&it.0)) {
        let used = used.into_iter().filter(is_part).map(|it| &it[..2]);
        parts
            .entry(&file[..2])
            .or_default()
            .extend(used.filter(|it| **it != file[..2]));
    }
    assert!(parts.values().any(|used| !used.is_empty()));
    for part in parts.keys() {
        assert!(!leads_to(&parts, part, part), "{part:?}: {parts:?}");
    }
}

/// A step and a fault hold an object whose methods take the task or the job that has them.
const TRAIT_OBJECTS: [(&str, &str); 2] = [
    ("matrix/model/step", "run/api/traits"),
    ("run/fault/entry", "run/api/traits"),
];

#[test]
fn no_files_use_each_other_in_a_circle() {
    let places =
        ["crates", "plugins", "tests"].map(|it| std::fs::read_dir(root().join(it)).unwrap());
    let crates = places.into_iter().flatten().map(|it| it.unwrap().path());
    let sources = crates.chain([root()]).map(|it| it.join("src"));
    let (mut imports, mut circles) = (0, Vec::new());
    for source in sources.filter(|it| it.is_dir()) {
        let files = files(&source);
        let mut uses = uses(&files);
        for (file, used) in &mut uses {
            used.retain(|module| !TRAIT_OBJECTS.contains(&(&file.join("/"), &module.join("/"))));
        }
        imports += uses.values().map(BTreeSet::len).sum::<usize>();
        let source = source.strip_prefix(root()).unwrap().display();
        for (file, used) in &uses {
            let back = used.iter().filter(|it| leads_to(&uses, it, file));
            let back: Vec<String> = back.map(|it| it.join("/")).collect();
            if !back.is_empty() {
                circles.push(format!("{source}/{} uses {back:?}", file.join("/")));
            }
        }
    }
    assert!(imports > 1000, "only {imports} imports are found");
    // The contract itself is recursive: a context has a transport, whose calls take a context.
    let contract = [
        r#"crates/sdk/src/context uses ["transport"]"#,
        r#"crates/sdk/src/transport uses ["context"]"#,
    ];
    assert!(circles == contract, "{}", circles.join("\n"));
}

/// The modules that each module uses.
type Uses<'a> = BTreeMap<&'a [String], BTreeSet<&'a [String]>>;

fn leads_to(uses: &Uses<'_>, from: &[String], to: &[String]) -> bool {
    let (mut seen, mut open) = (BTreeSet::new(), vec![from]);
    while let Some(module) = open.pop() {
        open.extend(uses[module].iter().filter(|it| seen.insert(**it)));
    }
    seen.contains(to)
}

fn uses(files: &[File]) -> Uses<'_> {
    let all: BTreeMap<&[String], &File> = files.iter().map(|it| (&it.module[..], it)).collect();
    let mut uses = Uses::new();
    for file in files {
        let own = file.uses.iter().filter(|(is_public, path)| {
            // What is only handed on is not used.
            let is_part = |it: char| it.is_alphanumeric() || it == '_';
            let mut words = file.text.split(|it| !is_part(it));
            !is_public
                || path
                    .last()
                    .is_some_and(|name| words.any(|word| word == name))
        });
        let used = own.filter_map(|(_, path)| file.absolute(path, &all));
        let used = used.map(|path| defined_in(&path, &all));
        let used = used.filter(|module| *module != file.module).collect();
        uses.insert(&file.module, used);
    }
    uses
}
