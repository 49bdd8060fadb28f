//! Every pushed head gets a true status, and its checkout leaves nothing.

use banquet_test_kit::serve::eventually;
use banquet_test_kit::{Project, needs};
use serde_json::{Value, json};

use super::evidence::{WEAK, local_config};
use super::hosting::{Forge, Hosting, SECRET, push, run_path};
use super::{run_in, shop_config};

fn github() -> Hosting {
    Hosting::start("github")
}

fn says(value: &Value, text: &str) -> bool {
    value.as_str().is_some_and(|it| it.contains(text))
}

fn approve(hosting: &Hosting, run: &str) {
    hosting.server.await_event(run, "approval_requested");
    hosting
        .server
        .post(&format!("{run}/approvals/1"), &json!({"approved": true}))
        .json(200);
}

#[needs("git")]
#[test]
fn refused_status_is_shown_and_sent_again() {
    let hosting = github();
    hosting.forge.script().refusals = vec!["401 Unauthorized"; 1000];
    let run = hosting.deliver(&hosting.commit("good"));
    eventually("the error", || {
        says(&hosting.server.await_end(&run)["error"], "401").then_some(())
    });
    hosting.forge.script().refusals = vec!["502 Bad Gateway", "403 Forbidden\r\nRetry-After: 1"];
    assert_eq!(hosting.result().1["state"], "success");
    eventually("no error", || {
        hosting.server.await_end(&run)["error"]
            .is_null()
            .then_some(())
    });
}

#[needs("git")]
#[test]
fn newer_push_replaces_a_waiting_one_which_can_be_repeated() {
    let hosting = github();
    let first = hosting.deliver(&hosting.commit_config(&shop_config("approve go on?")));
    hosting.server.await_event(&first, "approval_requested");
    let skipped = hosting.commit_config(&local_config(WEAK));
    let (second, head) = (
        hosting.deliver(&skipped),
        hosting.deliver(&hosting.commit("good")),
    );
    assert!(says(&hosting.result().1["description"], "newer push"));
    assert_eq!(
        hosting.server.await_end(&second)["replaced_by"],
        head["runs/".len()..]
    );
    approve(&hosting, &first);
    hosting.await_status(|it| {
        it["state"] == "success" && says(&it["target_url"], &head["runs/".len()..])
    });

    let repeated = run_path(&hosting.server.post(&format!("{second}/repeat"), &json!({})));
    assert_eq!(
        hosting.server.await_end(&repeated)["tested"]["commit"],
        skipped
    );
    let (request, status) = hosting.result();
    assert!(
        request.contains(&skipped) && says(&status["description"], "passed, weak"),
        "{status}"
    );
}

#[needs("git")]
#[test]
fn interrupted_head_is_tested_after_a_restart() {
    for signal in ["TERM", "KILL"] {
        let mut hosting = github();
        let commit = hosting.commit_config(&shop_config("approve go on?"));
        let first = hosting.deliver(&commit);
        hosting.server.await_event(&first, "approval_requested");
        hosting.restart(signal);
        assert_eq!(hosting.server.await_end(&first)["status"], "interrupted");
        assert_eq!(hosting.server.get("runs").json(200)["total"], 2);
        approve(&hosting, &hosting.deliver(&commit));
        assert_eq!(hosting.result().1["state"], "success");
        hosting.await_cleanup();
    }
}

#[needs("git")]
#[test]
fn large_delivery_is_tested() {
    let hosting = github();
    let files = format!(
        "{{\"added\": {:?},",
        vec!["vendor/example.com/library/file.go"; 100_000]
    );
    hosting
        .github(
            "push",
            "1",
            SECRET,
            &push(&hosting.commit("good")).replacen('{', &files, 1),
        )
        .json(202);
    assert_eq!(hosting.result().1["state"], "success");
}

#[needs("git")]
#[test]
fn token_reaches_submodules_of_its_host_and_no_other_host() {
    let hosting = github();
    let other = Forge::start(hosting.sources.path().into());
    other.script().is_public = true;
    hosting.commit("good");
    hosting.commit_file("library", "file", "text");
    run_in(
        &hosting.sources.path().join("shop"),
        "git clone -q ../library own && git clone -q ../library foreign",
    );
    let module =
        |name, url| format!("[submodule \"{name}\"]\npath = {name}\nurl = {url}/library.git\n");
    hosting.commit_file(
        "shop",
        ".gitmodules",
        &(module("own", "..") + &module("foreign", &other.url)),
    );
    let config = shop_config("{step: run, command: cat ../own/file ../foreign/file}");
    for host in [None, Some(&hosting.forge.url), Some(&other.url)] {
        hosting.forge.script().moved_to = host.map(|it| format!("{it}/renamed/shop.git"));
        hosting.deliver(&hosting.commit_config(&config));
        assert_eq!(hosting.result().1["state"], "success");
    }
    other.script().is_public = false;
    hosting.deliver(&hosting.commit("good"));
    hosting.await_status(|it| says(&it["description"], "cannot fetch"));
    assert!(!other.script().has_seen_credentials);
}

#[needs("git", "ordinary-user")]
#[test]
fn read_only_checkout_is_removed_and_its_files_stay() {
    let hosting = Hosting::start_with("github", Project::as_ordinary_user);
    let steps = "{step: run, command: 'mkdir -p a/b && touch a/b/c && chmod 0 a/b && chmod 500 a'}, \
                 {workload: {command: echo invoke 1 add k 1}, check: {command: grep add}}";
    let run = hosting.deliver(&hosting.commit_config(&shop_config(steps)));
    assert_eq!(hosting.result().1["state"], "success");
    hosting.await_cleanup();
    let names = hosting.server.get(&format!("{run}/files")).json(200);
    let file = hosting
        .server
        .get(&format!("{run}/files/{}", names[0].as_str().unwrap()));
    assert!(file.body.contains("invoke 1 add k 1"), "{}", file.body);
}

#[needs("docker", "git")]
#[test]
fn checkout_leaves_no_image() {
    let hosting = github();
    let mark = format!("pushed{}", hosting.server.id());
    hosting.sources.write(
        "shop/ci/Dockerfile",
        &format!("FROM banquet/busybox:1\nLABEL {mark}=1\n"),
    );
    let run = hosting.deliver(&hosting.commit_config(
        "driver: {name: docker, dockerfile: Dockerfile, pull: never}\nplatforms: [{name: box}]\nsuites: [{name: db}]\n\
         multisuites: [{name: shop, steps: [{step: exec db, command: touch /x}, snapshot ready, approve go on?]}]",
    ));
    let images = || {
        run_in(
            hosting.sources.path(),
            &format!("docker images -q --filter label={mark}"),
        )
        .lines()
        .count()
    };
    hosting.server.await_event(&run, "approval_requested");
    assert_eq!(images(), 2);
    approve(&hosting, &run);
    assert_eq!(hosting.result().1["state"], "success");
    hosting.await_cleanup();
    assert_eq!(images(), 0);
}

mod smoke {
    use super::*;

    #[needs("git")]
    #[test]
    fn commit_is_tested_after_an_outage_of_git_and_a_restart() {
        let mut hosting = github();
        hosting.forge.script().is_git_down = true;
        let commit = hosting.commit("good");
        let run = hosting.deliver(&commit);
        let (_, status) = hosting.await_status(|it| says(&it["description"], "cannot fetch"));
        assert_eq!(status["state"], "pending");
        assert_eq!(hosting.deliver(&commit), run);
        hosting.restart("TERM");
        hosting.forge.script().is_git_down = false;
        assert_eq!(hosting.result().1["state"], "success");
        assert_eq!(hosting.server.await_end(&run)["error"], Value::Null);
    }
}
