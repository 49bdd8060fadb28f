//! The number of copies that an exploration has without `--concurrency`.

use serde_json::{Value, json};

use super::fixture;
use crate::support::{Project, needs, processes};

fn explore(project: &Project, options: &str) -> (Value, String) {
    let command = format!("explore --experiment stop --budget 2m --format json {options}");
    let ran = project.kitchen(&command).succeeds();
    assert_eq!(processes(project), 0);
    let results: Value = serde_json::from_str(&ran.out).unwrap();
    (results["copies"].clone(), ran.err.clone())
}

#[needs("time", "sandbox")]
#[test]
fn commands_that_only_append_to_a_log_get_copies() {
    let project = fixture()
        .env("FIXED", "1")
        .script("seed", "#!/bin/sh\necho seeded >>log\n");
    let (copies, progress) = explore(&project, "--prepare ./seed");
    assert!(copies.as_u64() > Some(1), "{progress}");
}

#[needs("time", "sandbox")]
#[test]
fn commands_that_overwrite_a_file_get_one_copy_unless_more_are_allowed() {
    let project = fixture()
        .env("FIXED", "1")
        .script("seed", "#!/bin/sh\necho $$ >token\n");
    let (copies, progress) = explore(&project, "--prepare ./seed");
    assert_eq!(copies, 1);
    assert!(
        progress.contains("would write the same file, token"),
        "{progress}"
    );
    assert_eq!(explore(&project, "--prepare ./seed -c 2").0, 2);
}

#[needs("time", "sandbox")]
#[test]
fn commands_that_cannot_run_twice_at_once_get_one_copy() {
    let check = "#!/bin/sh\nmkdir lock || exit\nsleep 0.3\nrmdir lock\nperl check $1\n";
    let project = fixture().env("FIXED", "1").script("locked", check);
    let (copies, progress) = explore(&project, "--check './locked {{peers.web.ports.8080}}'");
    assert_eq!(copies, 1);
    assert!(progress.contains("do not work side by side"), "{progress}");
}

#[needs("time", "sandbox")]
#[test]
fn member_that_calls_an_outside_server_gets_one_copy() {
    // No machine has this address of the cluster's own network.
    let call =
        r#"IO::Socket::INET->new(PeerAddr => "$1.250:443", Timeout => 0.1) if shift =~ /(.*)\./"#;
    let check = format!("perl -MIO::Socket -e '{call}' {{{{peers.store.address}}}}; true");
    let settings = json!({"explore": {"check": check, "from": "web"}});
    let project = fixture().file("kitchen.local.yml", &settings.to_string());
    let (copies, progress) = explore(&project, "");
    assert_eq!(copies, 1);
    assert!(
        progress.contains("web uses a server outside of the cluster on port 443"),
        "{progress}"
    );
}
