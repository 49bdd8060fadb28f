//! What a local command may do to the engine.

use banquet_test_kit::compose_command;

use super::{
    Cleanup, assert_nothing_is_left, compose, set_keys, start_own, unique_name, with_keys,
};
use crate::support::{Project, ask_docker, needs};

const SERVICES: &str = "
services: {db: {<<: *idle, volumes: ['store:/store', './data:/data']}}
volumes: {store: }";

/// Removes the wrappers from the `PATH`, as a login shell does. `refused` requires the guard's message.
const PRELUDE: &str = r#"set -ex
PATH=$PLAIN_PATH
refused() { ! "$@" >output 2>&1 && grep 'the kitchen refuses' output; }
run() { docker run --rm --network none "$@" banquet/busybox:1 true; }
"#;

/// Its only step runs `script`, in which `$OWN` is the name of the user's project.
pub(super) fn with_script(script: &str) -> Project {
    let project = with_keys("", SERVICES, "{step: run, command: sh script}");
    let name = unique_name(&project);
    project
        .file("script", &format!("{PRELUDE}{script}"))
        .file("data/rows", "mine")
        .env("COMPOSE", &compose_command().unwrap().join(" "))
        .env("PLAIN_PATH", &std::env::var("PATH").unwrap())
        .env("OWN", &name)
}

pub(super) fn describe_own(project: &Project) -> String {
    let name = unique_name(project);
    let format = "{{.Id}} {{.State.StartedAt}} {{.State.Status}}";
    ask_docker(&["inspect", "-f", format, &format!("{name}-db-1")])
        + &ask_docker(&[
            "volume",
            "inspect",
            "-f",
            "{{.Name}}",
            &format!("{name}_store"),
        ])
}

/// The file is larger than the buffers of a socket, so the client is still writing when the guard has decided.
#[needs("compose")]
#[test]
fn refusal_reaches_a_client_that_is_still_sending() {
    let project = with_script(
        "head -c 20000000 /dev/zero >large
for _ in 1 2 3 4 5 6 7 8 9 10; do refused docker cp large $OWN-db-1:/store; done",
    );
    let _own = start_own(&project);
    project.kitchen("test").succeeds();
}

/// The user's next `up` would keep that container, and a later test could then remove it with its data.
#[needs("compose")]
#[test]
fn test_cannot_start_the_users_project() {
    let project =
        with_script("refused $COMPOSE up -d\ngrep 'a container of your own project' output");
    project
        .kitchen("test")
        .succeeds()
        .prints("To act on the copy");

    let _own = start_own(&project);
    let script = "refused docker run --rm --network ${OWN}_default banquet/busybox:1 true";
    project.write("script", &format!("{PRELUDE}{script}"));
    project.kitchen("test").succeeds();
}

#[needs("compose")]
#[test]
fn test_can_change_what_it_has_made_and_what_is_shared() {
    let project = with_script(
        r#"docker network create --internal $OWN-net
docker run -d --name $OWN-tool --network $OWN-net -v $OWN-volume:/v -v /anonymous banquet/busybox:1 sleep 600
test "$(seq 50000 | docker exec -i $OWN-tool wc -l)" = 50000
docker exec $OWN-tool sh -c 'exit 7' || test $? = 7
docker cp script $OWN-tool:/v
docker restart -t 0 $OWN-tool
"#,
    );
    let _own = start_own(&project);
    project.kitchen("test").succeeds();
    let removal =
        "docker rm -fv $OWN-tool; docker volume rm $OWN-volume; docker network rm $OWN-net";
    let script = format!(
        "{PRELUDE}{removal}\nrun -v ${{OWN}}_store:/s -v $PWD/data:/d\ndocker restart -t 0 $OWN-db-1"
    );
    project.write("script", &script);
    set_keys(
        &project,
        &format!("shared: [store, ./data, {}-db-1]", unique_name(&project)),
    );
    project.kitchen("test --strict").succeeds();
}

/// Each prune has a label of this test, so that a fault of the guard removes nothing else from the machine.
#[needs("compose")]
#[test]
fn prune_removes_only_what_the_test_has_made() {
    let project = with_script(
        r#"docker create --label $OWN --name $OWN-new banquet/busybox:1 true
docker network create --internal --label $OWN $OWN-new
for kind in container network; do docker $kind prune -f --filter label=$OWN; done
test "$(docker ps -a --filter label=$OWN --format '{{.Names}}')" = $OWN-old
test "$(docker network ls --filter label=$OWN --format '{{.Name}}')" = $OWN-old
"#,
    );
    let name = unique_name(&project);
    let old = format!("{name}-old");
    ask_docker(&[
        "create",
        "--label",
        &name,
        "--name",
        &old,
        "banquet/busybox:1",
        "true",
    ]);
    ask_docker(&["network", "create", "--internal", "--label", &name, &old]);
    let _remove = Cleanup(|| {
        ask_docker(&["rm", &old]);
        ask_docker(&["network", "rm", &old]);
    });
    project.kitchen("test").succeeds();
}

#[needs("compose", "root")]
#[test]
fn root_cannot_reach_the_engines_own_socket() {
    let project = with_script(
        "refused env -i PATH=\"$PATH\" docker -H unix:///var/run/docker.sock rm -f $OWN-db-1",
    );
    let _own = start_own(&project);
    project.kitchen("test").succeeds();
}

#[needs("compose")]
#[test]
fn loss_during_a_command_fails_the_run() {
    let project = with_script("echo be$(echo gun); until test -e go; do sleep 0.1; done");
    let _own = start_own(&project);
    let running = project.start("test --destroy=always").until("begun");
    compose(&project, &["down", "--volumes", "--timeout", "0"]).unwrap();
    compose(&project, &["up", "--detach"]).unwrap();
    project.write("go", "");
    let name = unique_name(&project);
    running
        .wait()
        .exits(3)
        .complains(&format!("{name}-db-1"))
        .complains(&format!("{name}_store"));
}

mod smoke {
    use super::*;

    #[needs("compose")]
    #[test]
    fn users_project_cannot_be_changed() {
        let project = with_script(
            r#"refused $COMPOSE down -v
refused $COMPOSE exec -T db rm /data/rows
refused docker kill "$(docker inspect -f '{{.Id}}' $OWN-db-1 | cut -c 1-8)"
refused docker cp script $OWN-db-1:/store
refused docker volume rm -f ${OWN}_store
refused docker network disconnect ${OWN}_default $OWN-db-1
refused docker run --rm --network ${OWN}_default banquet/busybox:1 true
refused run -v ${OWN}_store:/store
refused run --volumes-from $OWN-db-1
refused run --mount type=bind,src="$PWD",dst=/project
refused run -v "$PWD/dead.sock:/var/run/docker.sock"
refused docker volume create -o type=none -o o=bind -o device="$PWD/data"
refused $COMPOSE -p $OWN-second up -d
$COMPOSE -p $OWN-second down -v
docker logs $OWN-db-1
run -v ${OWN}_store:/store:ro -v "$PWD:/project:ro" -v "$PWD/reports:/reports"
"#,
        );
        let _own = start_own(&project);
        let before = describe_own(&project);
        project
            .kitchen("test")
            .succeeds()
            .prints("`shared: [./data]`");
        assert_eq!(describe_own(&project), before);
        assert_eq!(project.read("data/rows"), "mine");
        assert_nothing_is_left(&project);
    }
}
