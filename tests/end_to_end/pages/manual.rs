//! The YAML, examples, messages and code that the documentation shows match the program.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::support::{Project, needs};
use regex::Regex;
use serde_json::Value;

pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Every page of the project, relative to it.
pub fn pages() -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut open = vec![PathBuf::new()];
    while let Some(directory) = open.pop() {
        for entry in std::fs::read_dir(root().join(&directory)).expect("a directory") {
            let entry = entry.expect("an entry");
            let name = entry.file_name().to_string_lossy().into_owned();
            let path = directory.join(&name);
            if entry.file_type().expect("a type").is_dir() {
                if !name.starts_with('.') && !["target", "src", "data"].contains(&&*name) {
                    open.push(path);
                }
            } else if name.ends_with(".md") {
                found.push(path);
            }
        }
    }
    found.sort();
    assert!(found.len() > 40, "{found:?}");
    found
}

pub fn text(page: &Path) -> String {
    std::fs::read_to_string(root().join(page)).expect("a page")
}

/// A fenced block: its language with what is said about it, its text, and its line.
pub struct Block {
    pub info: String,
    pub text: String,
    line: usize,
}

/// The blocks of a page, and the page without them.
pub fn split(text: &str) -> (Vec<Block>, String) {
    let (mut blocks, mut prose) = (Vec::<Block>::new(), String::new());
    let mut inside = false;
    for (line, number) in text.lines().zip(1..) {
        match (inside, line.strip_prefix("```")) {
            (false, Some(info)) => blocks.push(Block {
                info: info.to_owned(),
                text: String::new(),
                line: number,
            }),
            (true, Some(_)) => {}
            (true, None) => {
                let block = blocks.last_mut().expect("a block");
                block.text.push_str(line);
                block.text.push('\n');
            }
            (false, None) => {
                prose.push_str(line);
                prose.push('\n');
            }
        }
        inside ^= line.starts_with("```");
    }
    assert!(!inside, "a block without an end: {text}");
    (blocks, prose)
}

/// Keys that stand at the top of a kitchen.yml.
const TOP: [&str; 17] = [
    "explore",
    "reproducer_format",
    "faults",
    "reuse",
    "snapshots",
    "driver",
    "transport",
    "provisioner",
    "verifier",
    "lifecycle",
    "platforms",
    "suites",
    "multisuites",
    "supersuites",
    "report",
    "kitchen",
    "busser",
];

/// Members that pieces of configurations may name.
const SUITES: &str =
    "suites:\n- {name: web1, roles: [web]}\n- {name: web2, roles: [web]}\n- {name: db}\n";

/// The driver for steps that reinstall a member.
const METAL: &str = "{name: metal, boot: {interface: eth1, kernel: vmlinuz}, hosts: [{name: r1, \
    mac: '52:54:00:00:00:01', address: 192.0.2.1, bmc: {url: 'ipmi://192.0.2.2', username: lab, password: secret}}]}";

/// The kitchen.yml of which `block` is a part; none where it is of another kind.
fn whole(block: &Block) -> Result<String, String> {
    // The steps of a multisuite may stand under their key.
    let text = block.text.strip_prefix("steps:\n").unwrap_or(&block.text);
    let value: Value = serde_saphyr::from_str(text).map_err(|error| error.to_string())?;
    let platforms = "platforms: [{name: debian-12}]\n";
    if value.is_array() {
        let steps: String = text.lines().map(|line| format!("  {line}\n")).collect();
        let members = "  - {concurrent: [setup web1, setup web2, setup db]}\n";
        let driver = if text.contains("reinstall ") {
            METAL
        } else {
            "docker"
        };
        return Ok(format!(
            "driver: {driver}\n{platforms}{SUITES}multisuites:\n- name: piece\n  steps:\n{members}{steps}"
        ));
    }
    let Some(map) = value.as_object() else {
        return Err("neither a configuration nor steps".into());
    };
    let unknown: Vec<_> = map.keys().filter(|key| !TOP.contains(&&***key)).collect();
    if !unknown.is_empty() {
        return Err(format!("{unknown:?} are no keys of a kitchen.yml"));
    }
    let mut text = block.text.clone();
    if !map.contains_key("platforms") {
        text.push_str(platforms);
    }
    let has_driver = map.contains_key("driver") || map.contains_key("compose");
    if map.contains_key("multisuites") && !has_driver {
        text.push_str("driver: dummy\n");
    }
    if !map.contains_key("suites") {
        text.push_str(if map.contains_key("multisuites") {
            SUITES
        } else {
            "suites: [{name: default}]\n"
        });
    }
    Ok(text)
}

/// The problems of `config`, with the Compose files that the examples name.
fn compose_problems(config: &str) -> Vec<String> {
    let mounts =
        "services: {db: {volumes: ['./reports:/reports', './photos:/photos', 'cache:/cache']}}
volumes: {cache: {external: true}}";
    let mut project = Project::copy_of("fixtures/compose");
    if config.contains("shared:") {
        project = project.file("compose.override.yaml", mounts);
    }
    project
        .file("kitchen.yml", config)
        .file(
            "compose.test.yaml",
            "services: {db: {environment: [POSTGRES, REGION]}}",
        )
        .file("test.env", "")
        .problems_but_for_files()
}

#[needs("compose")]
#[test]
fn every_block_of_yaml_is_valid() {
    let mut checked = 0;
    let mut wrong = Vec::new();
    for page in pages() {
        for block in split(&text(&page)).0 {
            let place = format!("{}:{}", page.display(), block.line);
            let comment = block.text.lines().all(|line| line.starts_with('#'));
            match block.info.as_str() {
                "yaml" if comment => {}
                "yaml" if block.text.lines().any(|line| line.starts_with("compose:")) => {
                    let problems = compose_problems(&block.text);
                    wrong.extend(problems.iter().map(|problem| format!("{place}: {problem}")));
                }
                "yaml" => match whole(&block) {
                    Err(why) => wrong.push(format!("{place}: {why}")),
                    Ok(text) => {
                        // Executables, which are not in the default build.
                        let outside = ["ec2", "kubernetes", "make", "process", "pyunit"];
                        let of = |name: &&str| page.starts_with(Path::new("plugins").join(name));
                        let missing = outside.iter().any(of);
                        let project = Project::new().file("kitchen.yml", &text);
                        let mut faults = project.problems_but_for_files();
                        faults.retain(|fault| !(missing && fault.starts_with("there is no ")));
                        wrong.extend(faults.iter().map(|fault| format!("{place}: {fault}")));
                        checked += 1;
                    }
                },
                // Of other programs.
                "yaml github" | "yaml gitlab" | "yaml ansible" | "yaml openstack"
                | "yaml compose" | "yaml kubernetes" | "yaml serve" => {
                    let read: Result<Vec<Value>, _> = serde_saphyr::from_multiple(&block.text);
                    if let Err(error) = read {
                        wrong.push(format!("{place}: {error}"));
                    }
                    checked += 1;
                }
                other if other.starts_with("yaml") => wrong.push(format!("{place}: `{other}`")),
                _ => {}
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
    assert!(checked > 70, "{checked}");
}

/// What merging of notes leaves behind.
#[test]
fn no_line_of_prose_stands_twice_on_a_page() {
    let mut twice = Vec::new();
    for page in pages() {
        let (_, prose) = split(&text(&page));
        let lines: Vec<&str> = prose.lines().collect();
        let mut seen = BTreeSet::new();
        for (number, line) in lines.iter().enumerate() {
            let rule = |line: &str| line.starts_with("| ---");
            let head = lines.get(number + 1).is_some_and(|next| rule(next));
            let long = line.len() > 30 && !rule(line) && !head;
            // Plugins of one technology have keys in common, and so have steps.
            let made = page.starts_with("plugins") || page.ends_with("steps.md");
            let made = made && line.starts_with('|');
            if long && !seen.insert(*line) && !made {
                twice.push(format!("{}: {line}", page.display()));
            }
        }
    }
    assert!(twice.is_empty(), "{}", twice.join("\n"));
}

/// Blocks in languages that nothing checks would go stale: commands are `sh`, which CI runs
/// (`.ci/readme-commands`); code that is not run says what it is.
#[test]
fn every_block_says_what_it_is() {
    const KNOWN: [&str; 25] = [
        "diff",
        "text output",
        "clojure",
        "sh",
        "yaml",
        "yaml github",
        "yaml gitlab",
        "yaml compose",
        "yaml ansible",
        "yaml openstack",
        "yaml kubernetes",
        "yaml serve",
        "json",
        "groovy",
        "hcl",
        "powershell",
        "puppet",
        "jinja",
        "python",
        "ruby",
        "rust",
        "rs",
        "rust,ignore",
        "bash",
        "text",
    ];
    let mut wrong = Vec::new();
    for page in pages() {
        for block in split(&text(&page)).0 {
            let place = format!("{}:{}", page.display(), block.line);
            if !KNOWN.contains(&block.info.as_str()) {
                wrong.push(format!("{place}: a block of `{}`", block.info));
            }
            let brackets = [('{', '}'), ('(', ')'), ('[', ']')];
            for (open, close) in brackets.iter().filter(|_| block.info == "groovy") {
                let count = |bracket| block.text.matches(bracket).count();
                assert_eq!(count(*open), count(*close), "{place}: {open}{close}");
            }
            let command = |line: &str| line.starts_with("kitchen ") || line.starts_with("$ ");
            if ["bash", "text"].contains(&block.info.as_str()) && block.text.lines().any(command) {
                wrong.push(format!("{place}: commands that CI does not run"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[needs("sandbox")]
#[test]
fn the_example_of_changes_works_as_it_stands() {
    let blocks = split(&text(Path::new("plugins/shell/README.md"))).0;
    let script = blocks.iter().find(|block| block.info == "bash");
    let steps = "converge web, {step: converge web, idempotent: true}, {step: exec web, command: cat /srv/page}";
    let project = Project::new()
        .file("converge.sh", &script.expect("an example").text)
        .file("data/page", "hello from the data\n")
        .file(
            "kitchen.yml",
            &format!(
                "driver: sandbox\nplatforms: [{{name: host}}]\nsuites: [{{name: web}}]\n\
                 provisioner: {{name: shell, script: converge.sh}}\n\
                 multisuites: [{{name: page, steps: [{steps}]}}]\n"
            ),
        );
    let ran = project.kitchen("test").succeeds();
    ran.prints("hello from the data");
}

/// CI has no Jenkins, but it runs the `sh` blocks of the page.
#[test]
fn the_tutorial_runs_each_command_of_its_jenkinsfile() {
    let blocks = split(&text(Path::new("docs/start/tutorial.md"))).0;
    let last = |info| blocks.iter().rfind(|block| block.info == info).expect(info);
    let step = Regex::new(r"\bsh '([^']*)'").expect("a pattern");
    let steps = step.captures_iter(&last("groovy").text);
    let commands: Vec<_> = steps.map(|found| found[1].to_owned()).collect();
    assert_eq!(commands.len(), 2);
    let lines = format!("\n{}\n", commands.join("\n"));
    assert!(last("sh").text.contains(&lines), "{lines}");
}

/// All text of the program, with literals that go over several lines joined.
fn sources() -> String {
    let mut found = String::new();
    let mut open = ["src", "crates", "plugins"]
        .map(|room| root().join(room))
        .to_vec();
    while let Some(directory) = open.pop() {
        for entry in std::fs::read_dir(directory).expect("a directory") {
            let path = entry.expect("an entry").path();
            if path.is_dir() {
                open.push(path);
            } else if path.extension().is_some_and(|it| it == "rs") {
                found.push_str(&std::fs::read_to_string(path).expect("a source"));
            }
        }
    }
    let continued = Regex::new(r"\\\n\s*").expect("a pattern");
    continued.replace_all(&found, "").into_owned()
}

#[test]
fn every_message_under_troubleshooting_is_one_of_the_program() {
    let sources = sources();
    let page = text(Path::new("docs/start/troubleshooting.md"));
    let rows = page.lines().filter_map(|line| line.strip_prefix("| `"));
    let messages = rows.filter_map(|row| row.split('`').next());
    let messages: Vec<&str> = messages.filter(|it| !it.starts_with("kitchen ")).collect();
    assert!(messages.len() >= 25, "{messages:?}");
    let mut unknown = Vec::new();
    for message in messages {
        let fixed: Vec<&str> = message
            .split('…')
            .map(|part| part.trim_matches(['"', ' ', ':']))
            .filter(|part| !part.is_empty())
            .collect();
        assert!(
            fixed.iter().map(|part| part.len()).sum::<usize>() >= 8,
            "too little of {message}"
        );
        if !fixed.iter().all(|part| sources.contains(part)) {
            unknown.push(message);
        }
    }
    assert!(unknown.is_empty(), "nothing says {unknown:#?}");
}

/// The lines without their indentation.
fn flat(text: &str) -> String {
    text.lines().map(str::trim).collect::<Vec<_>>().join("\n")
}

#[test]
fn the_code_that_contributors_read_is_that_of_the_kitchen() {
    let (blocks, prose) = split(&text(Path::new("CONTRIBUTING.md")));
    let quoted: Vec<_> = blocks.iter().filter(|block| block.info == "rs").collect();
    let named = Regex::new(r"`(crates/core/\S+\.rs)`").expect("a pattern");
    let files: Vec<_> = named.captures_iter(&prose).collect();
    assert_eq!(quoted.len(), files.len());
    for (block, file) in quoted.iter().zip(files) {
        let code = flat(&text(Path::new(&file[1])));
        assert!(
            code.contains(&flat(&block.text)),
            "{}:\n{}",
            &file[1],
            block.text
        );
    }
}
