//! The files that the drivers and the server of a release stored. Their machines are gone; `upgrade`
//! takes over running ones.

use banquet_test_kit::releases::{files_below, recorded_stores, restore_files};
use banquet_test_kit::repository;
use banquet_test_kit::serve::Server;
use serde_json::Value;

use super::json;
use crate::support::{Project, labelled, needs};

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
fn faults_of_every_kind_are_listed_and_healed() {
    for project in stored_projects("pretended-faults") {
        let listed = json(&project, "list --json");
        let in_force = listed[0]["in_force"].as_array().unwrap();
        let record = project.read(".kitchen/clusters/pair-p.yml");
        assert_eq!(in_force.len(), record.matches("since:").count());

        let healed = project.kitchen("heal").succeeds();
        for fault in in_force {
            let line = format!("Healed: {} (in", fault["step"].as_str().unwrap());
            assert!(healed.out.contains(&line), "{}", healed.transcript());
        }
        assert!(project.read("journal").contains("remount,rw /data"));
        assert!(!project.has("broken"));
    }
}

#[test]
fn a_long_failed_test_is_resumed_at_the_failed_step() {
    for project in stored_projects("resume") {
        assert!(project.has(".kitchen/clusters/pair-p/archived.steps"));
        project
            .file("fixed", "")
            .kitchen("test --resume")
            .succeeds()
            .prints_in_order(&["120 run test -e fixed", "121 verify b"])
            .prints_no("Converging")
            .prints_no("sleep 1ms");
    }
}

#[test]
fn a_stored_test_is_judged_again() {
    for project in stored_projects("resume") {
        let judged = project.kitchen("report --judge").exits(10);
        assert!(judged.transcript().contains("test -e fixed"));
    }
}

#[test]
fn a_checkpoint_is_listed_and_removed() {
    for project in stored_projects("checkpoint") {
        assert_eq!(json(&project, "snapshot list --json")[0]["of"], "pair-p");
        project.kitchen("destroy --snapshots").succeeds();
        assert_eq!(
            json(&project, "snapshot list --json"),
            serde_json::json!([])
        );
    }
}

/// The commit that `tests/releases/stores/checkout/commit` makes.
const CHECKOUT: &str = ".kitchen/releases/7077a3820d4ab89598a4db1ff01f4e0a1e0bd3a1";

#[test]
fn the_checkout_of_a_release_is_collected_after_its_cluster() {
    for project in stored_projects("checkout") {
        project.kitchen("gc --yes").succeeds();
        assert!(project.has(CHECKOUT));
        project.kitchen("destroy").succeeds();
        project.kitchen("gc --yes").succeeds();
        assert!(!project.has(".kitchen/releases"));
    }
}

#[test]
fn vagrant_machines_are_destroyed_and_return_their_addresses() {
    for project in stored_projects("vagrant") {
        let stand_in = project.path().join("home");
        let project = project.env("STAND_IN", &stand_in.to_string_lossy());
        assert_both_are_converged(&project);
        assert_eq!(count_state_files(&project, "json"), 1);
        project.kitchen("destroy").succeeds();
        let calls = project.read("home/calls");
        for machine in ["a-p", "b-p"] {
            let is_removal = |call: &str| call.starts_with("destroy") && call.contains(machine);
            assert!(calls.lines().any(is_removal), "{calls}");
        }
        assert_eq!(count_state_files(&project, "json"), 0);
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

#[needs("compose")]
#[test]
fn a_compose_member_is_created_again_from_the_stored_model() {
    for project in stored_projects("compose") {
        assert_both_are_converged(&project);
        let read_model = || -> Value {
            serde_json::from_str(&project.read(".kitchen/clusters/pair-p/compose.json")).unwrap()
        };
        let mut stored = read_model();
        // To Compose, a null is a missing key.
        let service = stored["services"]["b"].as_object_mut().unwrap();
        service.retain(|_, value| !value.is_null());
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

#[needs("opentofu")]
#[test]
fn terraform_deployment_is_destroyed_from_the_stored_record() {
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
