//! What the plugins of this build can do, and what the documentation says of them.

use banquet_core::Environment;
use banquet_core::config::{self, LoadOptions};
use banquet_core::matrix::{Kind, Matrix, Plugins};
use banquet_core::plan::{Command, Facts, Options, Planner, Subject};
use banquet_core::registry::Unknown;
use banquet_core::state::Project;

use super::builtin;

#[test]
fn a_plugin_that_takes_any_key_has_no_list_of_them() {
    let registry = builtin();
    assert_eq!(registry.keys(Kind::Provisioner, "external"), None);
    let known = registry.keys(Kind::Provisioner, "shell").unwrap();
    assert!(known.iter().any(|key| key == "script"), "{known:?}");
}

#[test]
fn an_unknown_name_gives_the_nearest_and_the_list() {
    let registry = builtin();
    assert!(registry.driver("exec").is_ok());
    #[cfg(feature = "ssh")]
    assert_eq!(registry.transport("sftp").unwrap().info().name, "ssh");
    let Err(unknown) = registry.driver("dokcer") else {
        panic!("there is no such driver");
    };
    assert_eq!(
        unknown.to_string(),
        "there is no driver \"dokcer\": did you mean \"docker\"?"
    );
    assert!(unknown.hint().contains("dummy, exec"), "{}", unknown.hint());
    assert!(matches!(
        registry.verifier("nonesuch"),
        Err(Unknown { nearest: None, .. })
    ));
}

#[cfg(all(unix, feature = "terraform"))]
#[test]
fn executables_replace_the_plugins_terraform() {
    let root = tempfile::tempdir().unwrap();
    let plugins = root.path().join("kitchen-plugins");
    std::fs::create_dir(&plugins).unwrap();
    for kind in Kind::ALL {
        let is_builtin = || {
            super::of_project(root.path())
                .builtin_names(kind)
                .contains(&"terraform".into())
        };
        assert!(is_builtin());
        std::fs::write(
            plugins.join(format!("kitchen-{}-terraform", kind.key())),
            "",
        )
        .unwrap();
        assert!(!is_builtin());
    }
}

#[cfg(unix)]
#[test]
fn an_executable_replaces_only_a_later_built_in_plugin_of_its_kind() {
    let root = tempfile::tempdir().unwrap();
    let plugins = root.path().join("kitchen-plugins");
    std::fs::create_dir(&plugins).unwrap();
    for name in ["kitchen-driver-localhost", "kitchen-driver-dummy"] {
        std::fs::write(plugins.join(name), "").unwrap();
    }
    let registry = super::of_project(root.path());
    let is_builtin = |kind, name: &str| registry.builtin_names(kind).contains(&name.into());
    assert!(!is_builtin(Kind::Driver, "localhost"));
    let Err(Unknown {
        broken: Some(_), ..
    }) = registry.driver("localhost")
    else {
        panic!("the empty file was not started");
    };
    assert!(is_builtin(Kind::Transport, "localhost"));
    assert!(is_builtin(Kind::Driver, "dummy"));
}

/// Rows of the page on compatibility that are about plugins: the first cell, and the verdict.
fn rows(page: &str) -> Vec<(&str, &str)> {
    let cells = page.lines().filter_map(|line| {
        let mut cells = line.strip_prefix('|')?.split('|').map(str::trim);
        Some((cells.next()?, cells.next()?))
    });
    cells.collect()
}

#[test]
fn the_page_on_compatibility_names_every_plugin_and_denies_none() {
    let page = &crate::read_page("docs/reference/compatibility.md");
    let registry = builtin();
    let known = [
        registry.drivers.keys().collect::<Vec<_>>(),
        registry.transports.keys().collect(),
        registry.provisioners.keys().collect(),
        registry.verifiers.keys().collect(),
    ]
    .concat();
    let silent = known
        .iter()
        .filter(|name| !page.contains(&format!("`{name}`")));
    assert_eq!(silent.collect::<Vec<_>>(), Vec::<&&String>::new());
    let mut gems = Vec::new();
    for (what, verdict) in rows(page) {
        let names = what.split('`').skip(1).step_by(2);
        for gem in what
            .split([',', ' '])
            .filter(|it| it.starts_with("kitchen-"))
        {
            assert!(!gems.contains(&gem), "{gem} has two rows");
            gems.push(gem);
        }
        // A key of a plugin may be without effect.
        if verdict == "not" {
            let denied: Vec<_> = names
                .filter(|name| known.iter().any(|it| it == name))
                .collect();
            assert!(denied.is_empty(), "{denied:?} are there");
        }
    }
}

/// Why `step` cannot be done where `a` and `b` are of this driver; empty where it can.
fn obstacle(driver: &str, step: &str) -> String {
    let text = format!(
        "driver: {{name: {driver}, host: lab}}\nplatforms: [{{name: host}}]\n\
         suites: [{{name: a}}, {{name: b}}]\nmultisuites:\n- name: pair\n  steps:\n  \
         - converge a\n  - converge b\n  - {step}\n"
    );
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("kitchen.yml"), text).unwrap();
    let options = LoadOptions {
        root: directory.path().into(),
        global: Some("no-global.yml".into()),
        ..LoadOptions::default()
    };
    let registry = builtin();
    let matrix = Matrix::build(&config::load(&options).unwrap(), &registry).unwrap();
    let planner = Planner {
        project: &Project::new(directory.path(), None, &Environment::default()),
        matrix: &matrix,
        registry: &registry,
        facts: &Facts::default(),
    };
    let cluster = Subject::Cluster(matrix.clusters[0].clone());
    let plan = planner.plan(&[cluster], Command::Test, &Options::default());
    let tasks = plan.unwrap().tasks.into_iter();
    let obstacles = tasks.flat_map(|task| task.obstacles);
    let about = format!("`{step}`: ");
    let found = obstacles.filter_map(|it| Some(it.message.strip_prefix(&about)?.to_owned()));
    found.collect::<Vec<_>>().join("\n")
}

#[test]
fn faults_that_a_driver_cannot_set_or_undo_are_obstacles() {
    for (driver, step, message) in [
        (
            "exec",
            "kill a",
            "driver exec cannot kill: a-host is the workstation itself",
        ),
        (
            "exec",
            "partition a | b",
            "driver exec of a-host is the workstation itself, whose network is left alone",
        ),
        (
            "proxy",
            "pause a",
            "driver proxy cannot pause: its setting `power` has no command `pause`",
        ),
    ] {
        let found = obstacle(driver, step);
        assert!(found.lines().any(|line| line == message), "{found}");
    }
}

/// What `docs/reference/faults.md` says of each driver is what a plan says.
#[cfg(target_os = "linux")]
#[test]
fn the_page_on_faults_says_what_each_driver_can_do() {
    let page = &crate::read_page("docs/reference/faults.md");
    let (_, table) = page.split_once("\n| driver | ").unwrap();
    let mut lines = table.lines();
    let head: Vec<&str> = lines.next().unwrap().split(" | ").collect();
    let words: Vec<&str> = head[..6].iter().map(|it| it.trim_matches('`')).collect();
    let rows: Vec<Vec<&str>> = lines
        .skip(1)
        .take_while(|line| line.starts_with('|'))
        .map(|line| line.trim_matches([' ', '|']).split(" | ").collect())
        .collect();
    let said = |driver: &str| {
        let name = format!("`{driver}`");
        let row = rows
            .iter()
            .find(|row| row[0].split(", ").any(|it| it == name));
        row.unwrap_or_else(|| panic!("docs/reference/faults.md has no row of {driver}"))
    };
    for driver in builtin().names(Kind::Driver) {
        let row = said(&driver);
        for (word, cell) in words.iter().zip(&row[1..]) {
            let cannot = obstacle(&driver, &format!("{word} a"));
            let can = match cannot.as_str() {
                "" => "yes",
                found if found.contains("its setting `power`") => "command",
                _ => "no",
            };
            assert_eq!(*cell, can, "{word} of {driver}: {cannot}");
        }
        let alone = obstacle(&driver, "partition a | b").contains("whose network is left alone");
        assert_eq!(row[7] == "no", alone, "links of {driver}");
    }
}
