//! A destructive test leaves each kind of mount of the user's project as it was.

use super::{Cleanup, assert_nothing_is_left, compose, start_own, unique_name, with_keys};
use crate::support::{Project, ask_docker, needs, without_route};

const SERVICES: &str = "
services:
  db:
    <<: *idle
    networks: [outside]
    volumes: ['./data:/m/directory', './file:/m/file', 'named:/m/named', 'outside:/m/external', 'bound:/m/bound']
  reader: {<<: *idle, volumes: ['./data/inner:/inner:ro', '.:/project:ro']}
volumes:
  named:
  outside: {external: true, name: UNIQUE}
  bound: {driver_opts: {type: none, o: bind, device: '${PWD}/bound'}}
networks: {outside: {external: true, name: UNIQUE}}";

const STEPS: &str = "
{step: exec db, command: 'test $(cat /m/file /m/*/rows | grep -c mine) = 4 && stat -c %u /m/external/rows | grep 70'}
{step: exec db, command: 'rm /m/*/rows && echo test | tee /m/file /m/directory/inner/rows /m/named/rows'}
recreate db
{step: exec db, command: 'grep test /m/file && test ! -e /m/bound/rows -a ! -e /m/external/rows'}
{step: exec reader, command: 'grep test /inner/rows && grep test /project/data/inner/rows'}";

fn hash_own_data(project: &Project) -> String {
    let script = "find /m/* -type f -exec sha256sum {} + | sort; find /m/* -exec stat -c '%n %u %a %Y' {} + | sort";
    let container = format!("{}-db-1", unique_name(project));
    ask_docker(&[
        "run",
        "--rm",
        "--network=none",
        "--volumes-from",
        &container,
        "banquet/busybox:1",
        "sh",
        "-c",
        script,
    ]) + &ask_docker(&[
        "inspect",
        "-f",
        "{{.Id}} {{.State.StartedAt}} {{.State.Status}}",
        &container,
    ])
}

/// `BANQUET_COMPOSE_KILLS` sets the number of kills. Half of them happen while the user's project is stopped.
fn assert_unchanged(project: &Project) {
    for file in ["file", "data/rows", "data/inner/rows", "bound/rows"] {
        project.write(file, "mine\n");
    }
    let _external = ["volume", "network"].map(|kind| {
        ask_docker(&[kind, "create", &unique_name(project)]);
        Cleanup(move || drop(ask_docker(&[kind, "rm", &unique_name(project)])))
    });
    let _own = start_own(project);
    let seed = "echo mine | tee /m/named/rows /m/external/rows; chown 70 /m/external/rows";
    compose(project, &["exec", "-T", "db", "sh", "-c", seed]).unwrap();
    let kills =
        std::env::var("BANQUET_COMPOSE_KILLS").map_or(2, |it| it.parse::<u32>().unwrap()) / 2;
    for (command, loses_state) in [("start", false), ("stop", true)] {
        compose(project, &[command]).unwrap();
        let before = hash_own_data(project);
        assert!(before.contains("/m/external/rows 70"), "{before}");
        let whole = project.kitchen("test --strict").succeeds().took;
        let mut hits = 0;
        for round in 0..kills {
            let running = project.start("test");
            std::thread::sleep(whole * (2 * round + 1) / (2 * kills));
            hits += u32::from(running.signal("KILL").wait().code.is_none());
            if loses_state && round % 4 == 0 {
                std::fs::rename(
                    project.path().join(".kitchen"),
                    project.path().join(format!("lost-{round}")),
                )
                .unwrap();
            }
            project.kitchen("destroy").succeeds();
            assert_nothing_is_left(project);
        }
        println!("{hits} of {kills} kills hit the kitchen");
        assert_eq!(hash_own_data(project), before);
    }
}

#[needs("compose")]
#[test]
fn survives_a_test_and_kills() {
    assert_unchanged(&with_keys("", SERVICES, STEPS));
}

#[needs("compose")]
#[test]
fn survives_them_when_a_helper_copies() {
    assert_unchanged(&without_route(with_keys("", SERVICES, STEPS), ""));
}
