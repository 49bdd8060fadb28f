//! The planner, the engine and the verdict ask traits and properties. They do not know a step by its
//! kind, a plugin by its name, or a failure by its wording.

use banquet_core::matrix::Form;
use regex::Regex;

use super::{File, files, root, uses};

const LAYERS: [&str; 4] = ["plan", "run", "verdict", "reuse"];

/// The names of plugins that are not the name of a folder in `plugins`.
const MORE_PLUGINS: &str =
    r"compose|dokken|docker_cli|localhost|(ansible|chef|cinc|puppet|salt)[_-]\w+";

/// Comparisons with a word that only looks like the name of a step or a plugin.
const OTHER_MEANINGS: [(&str, &str); 5] = [
    // The name of a program in the journal.
    ("run/logs/journal", "ansible"),
    // Host names.
    ("plan/ports", "localhost"),
    ("plan/command_text", "localhost"),
    // The value of `recover`.
    ("plan/checks/check", "reboot"),
    // The word of a command.
    ("verdict/cases", "verify"),
];

struct Rules(Vec<Regex>);

impl Rules {
    fn new() -> Self {
        let plugins = root().join("plugins").read_dir().unwrap();
        let plugins = plugins.map(|it| it.unwrap().file_name().into_string().unwrap());
        let words = Vec::from_iter(plugins.chain(Form::all().map(|it| it.word.into()))).join("|");
        let name = format!(r#"("({words}|{MORE_PLUGINS})"|phases::[A-Z_]+)"#);
        let patterns = [
            r"\bsteps::(blocks|checks|faults|lifecycle)::\w+::[A-Z]".into(),
            format!(r"(==|!=|\s\||matches!\([^;]*?,)\s*[&*]?(Some\()?{name}"),
            format!(r"{name}\)*\s*(==|!=|=>|\|\s|if\s|,?\s*\]\s*\.contains)"),
            format!(r"\[&str; \d+\] =\s*\[[^\]]*{name}"),
            r"\b(driver|transport|provisioner|verifier)\.name(\.as_str\(\))?\s*[=!]=\s*[A-Z\x22]"
                .into(),
            r"\bmessage\s*(\.(contains|starts_with|ends_with|strip_prefix)\(|[=!]=)\s*[A-Z\x22]"
                .into(),
        ];
        Self(patterns.iter().map(|it| Regex::new(it).unwrap()).collect())
    }

    fn find<'a>(&self, text: &'a str) -> Vec<&'a str> {
        self.0
            .iter()
            .flat_map(|rule| rule.find_iter(text))
            .map(|it| it.as_str())
            .collect()
    }
}

fn files_in(folders: &[&str]) -> Vec<File> {
    let mut files = files(&root().join("crates/core/src"));
    files.retain(|it| {
        it.module
            .first()
            .is_some_and(|it| folders.contains(&it.as_str()))
    });
    assert!(files.len() > 40, "{folders:?}");
    files
}

#[test]
fn layers_know_no_step_and_no_plugin() {
    let (rules, mut found) = (Rules::new(), Vec::new());
    for file in files_in(&LAYERS) {
        let place = file.module.join("/");
        let imports = Vec::from_iter(file.uses.iter().map(|(_, path)| path.join("::")));
        let text = imports.join(";\n") + ";\n" + &file.text;
        let is_allowed = |code: &&str| {
            OTHER_MEANINGS
                .iter()
                .any(|(file, word)| *file == place && code.contains(word))
        };
        found.extend(
            rules
                .find(&text)
                .into_iter()
                .filter(|it| !is_allowed(it))
                .map(|it| format!("{place}: {it}")),
        );
    }
    assert!(
        found.is_empty(),
        "Ask a property of `Form` or `PluginInfo`, or a trait:\n{}",
        found.join("\n")
    );
}

#[test]
fn rules_find_each_way_to_know_one() {
    let rules = Rules::new();
    for code in [
        "crate::steps::checks::wait::Wait",
        "*action == phases::GOSSIP",
        r#"form.word == "heartbeat""#,
        r#"match word { "kill" => {} }"#,
        r#"["verify", "run"].contains(&word)"#,
        r#"matches!(name, Some("exec"))"#,
        r#"(Kind::Verifier, "shell") if is_local"#,
        r#"const DRIVERS: [&str; 1] = ["dokken"];"#,
        "member.driver.name == NAME",
        r#"error.message.contains("refused")"#,
    ] {
        assert!(!rules.find(code).is_empty(), "{code}");
    }
}

#[test]
fn steps_do_not_see_the_job() {
    let job = Regex::new(r"\bJob\b|\.job\b").unwrap();
    for file in files_in(&["step", "steps"]) {
        assert!(!job.is_match(&file.text), "{}", file.module.join("/"));
    }
}

#[test]
fn folders_of_explore_use_only_those_below_them() {
    let order = [
        "search",
        "findings",
        "causes",
        "scripts",
        "scenarios",
        "rules",
        "lab",
        "model",
    ];
    let rank = |module: &[String]| {
        order
            .iter()
            .position(|name| module.get(1).is_some_and(|own| own == name))
    };
    let files = files(&root().join("crates/core/src"));
    for (file, used) in uses(&files) {
        if file.first().is_none_or(|room| room != "explore") {
            continue;
        }
        for module in used
            .into_iter()
            .filter(|module| module.len() > 1 && module[0] == "explore")
        {
            assert!(rank(file) <= rank(module), "{file:?} uses {module:?}");
            let is_pure = rank(file).is_some_and(|own| order[own] != "lab");
            assert!(!is_pure || module[1] != "lab", "{file:?} uses {module:?}");
        }
    }
}

/// The planner or the step classifies a command, and the verdict gets the result as data.
#[test]
fn verdict_reads_no_command_text() {
    let text = Regex::new(
        r#"\b(command|deciding_command|posix_command|question|expression_texts|section_texts)\(|\.overrides\b|(get\(|\[)"command""#,
    )
    .unwrap();
    let mut files = files_in(&LAYERS);
    files.retain(|it| text.is_match(&it.text));
    assert!(files.iter().any(|it| it.module[0] == "plan"));
    for file in files {
        assert_ne!(file.module[0], "verdict", "{}", file.module.join("/"));
    }
}

/// The one circle of the core: a step holds its code, whose context leads to the step.
#[test]
fn only_the_type_of_steps_reaches_up_to_their_traits() {
    let mut files = files(&root().join("crates/core/src"));
    files.retain(|file| {
        let mut paths = file.uses.iter().map(|(_, path)| path.join("::"));
        file.module.first().is_some_and(|room| room == "matrix")
            && paths.any(|path| path.starts_with("crate::step::"))
    });
    let names: Vec<_> = files.iter().map(|file| file.module.join("/")).collect();
    assert_eq!(names, ["matrix/model/step"]);
}
