//! The files that the drivers and the server of a release stored. Their machines are gone; `upgrade`
//! takes over running ones.

use banquet_test_kit::releases::{files_below, recorded_stores, restore_files};
use banquet_test_kit::repository;
use banquet_test_kit::serve::Server;
use serde_json::Value;

use super::json;
use crate::support::{Project, labelled, require};

/// `project` with the variables that the projects of `tests/releases/stores` use.
pub fn with_variables(project: Project) -> Project {
    project
        .env("REPOSITORY", &repository().to_string_lossy())
        .env("XDG_STATE_HOME", "")
        .env("XDG_CACHE_HOME", "")
}

/// The project `name` as each release left it.
pub fn stored_projects(name: &str) -> impl Iterator<Item = Project> {
    recorded_stores(name).into_iter().map(|folder| {
        println!("{}", folder.display());
        let project = with_variables(Project::new());
        restore_files(&folder, &project, "");
        project
    })
}

fn count_state_files(project: &Project, extension: &str) -> usize {
    let files = files_below(&project.path().join("home/.local/state"));
    let extensions = files.iter().filter_map(|file| file.extension());
    extensions.filter(|it| *it == extension).count()
}

#[track_caller]
fn assert_both_are_converged(project: &Project) {
    let listed = json(project, "list --json --instances");
    let actions = [0, 1].map(|index| &listed[index]["last_action"]);
    assert_eq!(actions, ["converge"; 2], "{listed}");
}

#[test]
fn leases_keep_others_out_until_their_project_returns_them() {
    for project in stored_projects("pool") {
        let state = project.path().join("home/.local/state");
        let other = Project::new()
            .file("kitchen.yml", &project.read("kitchen.yml"))
            .env("XDG_STATE_HOME", &state.to_string_lossy());
        other.kitchen("create").exits(20).complains("by a-p of");
        project.kitchen("destroy").succeeds();
        assert_eq!(count_state_files(&project, "lease"), 0);
        other.kitchen("create").succeeds();
    }
}

#[test]
fn the_server_undoes_the_fault_and_continues_the_queue() {
    for project in stored_projects("server") {
        let requests = files_below(&project.path().join(".kitchen/serve/requests"));
        let requests = requests.iter().map(|file| std::fs::read(file).unwrap());
        let requests: Vec<Value> = requests
            .map(|it| serde_json::from_slice(&it).unwrap())
            .collect();
        assert!(project.has("broken"));

        let server = Server::start(&project, "");
        for (before, after) in [("running", "interrupted"), ("queued", "passed")] {
            let request = requests.iter().find(|it| it["status"] == before).unwrap();
            let ended = server.await_end(&format!("runs/{}", request["id"].as_str().unwrap()));
            assert_eq!(ended["status"], after);
            assert_eq!(ended["by"], request["by"]);
        }
        assert!(!project.has("broken"));
    }
}

#[test]
fn a_held_fault_stays_until_it_is_healed() {
    for project in stored_projects("held") {
        project.kitchen("step pair-p 'converge b'").succeeds();
        assert!(project.has("broken"));
        project.kitchen("heal").succeeds();
        assert!(!project.has("broken"));
    }
}

#[test]
fn qemu_machines_are_found_and_removed() {
    for project in stored_projects("qemu") {
        assert_both_are_converged(&project);
        assert!(count_state_files(&project, "json") > 0);
        project.kitchen("destroy").succeeds();
        assert_eq!(count_state_files(&project, "json"), 0);
    }
}

#[test]
fn metal_hosts_are_listed_and_their_leases_are_found_without_a_state() {
    for project in stored_projects("metal") {
        let project = project
            .env("BMC_PASSWORD", "unused-password")
            .env("BMC_FINGERPRINT", &"0".repeat(64))
            // `destroy` would call controllers that do not exist.
            .cleanup_options("--help");
        assert_both_are_converged(&project);
        project.kitchen("gc").succeeds().prints_no("lease of host");
        for file in ["a-p.yml", "b-p.yml", "clusters/pair-p.yml"] {
            std::fs::remove_file(project.path().join(".kitchen").join(file)).unwrap();
        }
        let leftovers = project.kitchen("gc").succeeds();
        leftovers
            .prints("lease of host r1")
            .prints("lease of host r2");
    }
}

#[test]
#[ignore = "needs compose"]
fn a_compose_member_is_created_again_from_the_stored_model() {
    require("compose");
    for project in stored_projects("compose") {
        assert_both_are_converged(&project);
        let read_model = || -> Value {
            serde_json::from_str(&project.read(".kitchen/clusters/pair-p/compose.json")).unwrap()
        };
        let stored = read_model();
        project.kitchen("destroy pair-a-p").succeeds();
        project.kitchen("create pair-a-p").succeeds();
        project
            .kitchen("exec pair-a-p -c 'test -d /data'")
            .succeeds();
        assert_eq!(read_model()["services"]["b"], stored["services"]["b"]);
        assert_eq!(read_model()["volumes"], stored["volumes"]);
        project.kitchen("destroy").succeeds();
        assert_eq!(labelled(&project), Vec::<String>::new());
    }
}

#[test]
#[ignore = "needs opentofu"]
fn terraform_deployment_is_destroyed_from_the_stored_record() {
    require("opentofu");
    for project in stored_projects("terraform") {
        let project = banquet_test_kit::opentofu::offline(project);
        // Only the record still has the variable that the module demands.
        let config = project.read("kitchen.yml").replace("file: deployed", "");
        let project = project.file("kitchen.yml", &config);
        assert!(project.has("deployed"));
        project.kitchen("destroy").succeeds();
        assert!(!project.has("deployed"));
    }
}
