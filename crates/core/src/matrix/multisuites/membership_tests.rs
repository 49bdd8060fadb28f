//! `suites` of a multisuite, suites that several multisuites share, and `count`.

use crate::matrix::tests::load;
use crate::matrix::{Matrix, NoPlugins};

const SUITES: &str = "
platforms: [{name: a}]
suites: [{name: db, roles: store}, {name: web1}, {name: web2}, {name: app, count: 2}]
multisuites: ";

fn build(text: &str) -> Result<Matrix, String> {
    load(text)
        .and_then(|config| Matrix::build(&config, &NoPlugins))
        .map_err(|error| error.problems[0].message.clone())
}

/// The instances of each cluster, without the platform.
fn members(multisuites: &str) -> Vec<String> {
    let matrix = build(&format!("{SUITES}[{multisuites}]")).unwrap();
    matrix
        .clusters
        .iter()
        .map(|cluster| {
            let names: Vec<&str> = cluster
                .members
                .iter()
                .map(|member| member.name.trim_end_matches("-a"))
                .collect();
            names.join(" ")
        })
        .collect()
}

#[test]
fn list_decides_the_members() {
    for (list, expected) in [
        ("[web2, db]", "web2 db"),
        ("[web*, role:store]", "web1 web2 db"),
        ("app web1", "app1 app2 web1"),
        ("all", "db web1 web2 app1 app2"),
    ] {
        assert_eq!(
            members(&format!(
                "{{name: m, suites: {list}, steps: [converge web*]}}"
            )),
            [expected]
        );
    }
}

#[test]
fn all_means_every_suite_only_if_no_step_names_one() {
    assert_eq!(
        members("{name: m, steps: [converge all]}"),
        ["db web1 web2 app1 app2"]
    );
    assert_eq!(
        members("{name: m, steps: [converge all, verify db]}"),
        ["db"]
    );
}

#[test]
fn later_multisuite_gets_copies_of_shared_suites() {
    assert_eq!(
        members(
            "{name: m, steps: [converge db web*]}, {name: other, steps: [converge db web* app1, kill web1]}"
        ),
        ["db web1 web2", "other-db other-web1 other-web2 app1"]
    );
}

#[test]
fn pattern_leaves_a_suite_to_an_unrelated_multisuite() {
    assert_eq!(
        members("{name: m, steps: [converge web*]}, {name: other, steps: [converge web2]}"),
        ["web1", "web2"]
    );
}

#[test]
fn name_of_a_count_always_means_all_its_members() {
    assert_eq!(
        members("{name: m, steps: [verify app]}, {name: other, steps: [kill app1]}"),
        ["app1 app2", "other-app1"]
    );
}

#[test]
fn child_adds_to_the_list_of_its_parent() {
    assert_eq!(
        members(
            "{name: m, suites: [db], steps: [converge all]}, {name: c, extends: m, suites: [web1], steps: [verify db]}"
        ),
        ["db", "c-db c-web1"]
    );
}

#[test]
fn wrong_lists_are_errors() {
    for (list, message) in [
        ("[db, wbe1]", "matches no suite"),
        ("[web1]", "`db` is not in `suites`"),
        ("[]", "a list of names"),
        ("[{name: db}]", "a list of names"),
    ] {
        let error = build(&format!(
            "{SUITES}[{{name: m, suites: {list}, steps: [converge db]}}]"
        ))
        .unwrap_err();
        assert!(error.contains(message), "{error}");
    }
}

#[test]
fn count_is_checked_and_needs_multisuites() {
    let file = |suites: &str| format!("platforms: [{{name: a}}]\nsuites: [{suites}]\n");
    let with_cluster =
        |suites| build(&(file(suites) + "multisuites: [{name: m, steps: [converge all]}]"));
    assert_eq!(
        with_cluster("{name: pg16, count: '2'}").unwrap().instances[1].name,
        "pg16-2-a"
    );
    assert_eq!(
        build(&file("{name: web, count: 2}")).unwrap().instances[0].name,
        "web-a"
    );
    for suites in [
        "{name: web, count: 0}",
        "{name: web, count: many}",
        "{name: web, count: 1001}",
    ] {
        assert!(
            with_cluster(suites).unwrap_err().contains("from 1 to 1000"),
            "{suites}"
        );
    }
    assert!(
        with_cluster("{name: web, count: 2}, {name: web2}")
            .unwrap_err()
            .contains("two suites are called `web2`")
    );
}
