//! Clusters with their own copies of suites: `extends`, and suites of the driver `compose`.

use crate::matrix::tests::load;
use crate::matrix::{Cluster, Matrix, NoPlugins, WarningCode, each};

const SUITES: &str = "
platforms: [{name: a}, {name: b}]
suites: [{name: web1}, {name: web2}, {name: db}]
multisuites:
";

const SERVICES: &str = "
platforms: [{name: a}]
suites:
- {name: web, driver: {name: compose, projects: {}}}
- {name: db, driver: {name: compose, projects: {}}}
- {name: client}
";

fn build(text: &str) -> Matrix {
    Matrix::build(&load(text).unwrap(), &NoPlugins).unwrap()
}

fn with_suites(multisuites: &str) -> Matrix {
    build(&format!("{SUITES}{multisuites}"))
}

fn errors(multisuites: &str) -> Vec<String> {
    let config = load(&format!("{SUITES}{multisuites}")).unwrap();
    let problems = Matrix::build(&config, &NoPlugins).unwrap_err().problems;
    problems.into_iter().map(|it| it.message).collect()
}

fn cluster<'a>(matrix: &'a Matrix, name: &str) -> &'a Cluster {
    matrix.clusters.iter().find(|it| it.name == name).unwrap()
}

fn members(cluster: &Cluster) -> Vec<&str> {
    cluster.members.iter().map(|it| it.name.as_str()).collect()
}

fn instances(matrix: &Matrix) -> Vec<&str> {
    matrix.instances.iter().map(|it| it.name.as_str()).collect()
}

fn steps(cluster: &Cluster) -> Vec<String> {
    let mut texts = Vec::new();
    for node in &cluster.steps {
        each(node, &mut |step| texts.push(step.text.clone()));
    }
    texts
}

#[test]
fn a_chain_runs_all_steps_on_its_own_instances_in_any_order_of_the_file() {
    let matrix = with_suites(
        "- {name: three, extends: two, steps: [verify db]}
- {name: one, includes: [a], steps: [converge web1]}
- {name: two, extends: one, steps: [converge db]}",
    );
    let names = Vec::from_iter(matrix.clusters.iter().map(|it| &it.name));
    assert_eq!(names, ["three-a", "one-a", "two-a"]);
    let three = cluster(&matrix, "three-a");
    assert_eq!(steps(three), ["converge web1", "converge db", "verify db"]);
    assert_eq!(members(three), ["three-web1-a", "three-db-a"]);
    let copy = three.member("db").unwrap();
    assert_eq!(copy.cluster.as_deref(), Some("three-a"));
    assert_eq!(members(cluster(&matrix, "one-a")), ["web1-a"]);
    let names = instances(&matrix);
    assert!(names.contains(&"two-db-a") && names.contains(&"db-b"));
    assert!(!names.contains(&"db-a"), "it exists only as copies");
}

#[test]
fn a_child_does_not_change_what_the_patterns_of_its_parent_mean() {
    let matrix = with_suites(
        "- {name: one, steps: [converge web*, verify all]}
- {name: two, extends: one, steps: [converge db, verify web1]}",
    );
    let (one, two) = (cluster(&matrix, "one-a"), cluster(&matrix, "two-a"));
    assert_eq!(members(one), ["web1-a", "web2-a"]);
    assert_eq!(steps(two)[..4], steps(one));
    assert_eq!(steps(two)[4..], ["converge db", "verify web1"]);
}

#[test]
fn settings_and_roles_are_inherited() {
    let matrix = with_suites(
        "- name: one
  create: {retries: 2, recover: reboot}
  roles: {leader: {command: 'true'}}
  accept_warnings: [verifier-not-run]
  steps: [converge web1]
- name: two
  extends: one
  create: {retries: 5}
  accept_warnings: suite-left-out
  steps: ['kill role:leader']",
    );
    let two = cluster(&matrix, "two-a");
    let expected = serde_json::json!({"retries": 5, "recover": "reboot"});
    assert_eq!(two.settings.values["create"], expected);
    assert!(two.accepts(WarningCode::VerifierNotRun, &[]));
    assert!(two.accepts(WarningCode::SuiteLeftOut, &[]));
    assert!(!cluster(&matrix, "one-a").accepts(WarningCode::SuiteLeftOut, &[]));
}

#[test]
fn a_child_runs_only_on_platforms_of_its_parent() {
    let matrix = with_suites(
        "- {name: one, includes: [a], steps: [converge db]}
- {name: two, extends: one, includes: [b], steps: [verify db]}",
    );
    assert_eq!(matrix.clusters.len(), 1);
    assert!(
        matrix.refusals[0]
            .message
            .contains("`two` comes to nothing")
    );
}

#[test]
fn only_a_teardown_of_all_members_is_not_inherited() {
    let inherited = |last: &str| {
        let matrix = with_suites(&format!(
            "- {{name: one, steps: [converge web1, converge db, {last}]}}
- {{name: two, extends: one, steps: [verify db]}}"
        ));
        steps(cluster(&matrix, "two-a"))[2..].join(", ")
    };
    assert_eq!(inherited("destroy web1, destroy db"), "verify db");
    assert_eq!(inherited("destroy all"), "verify db");
    assert_eq!(inherited("destroy web1"), "destroy web1, verify db");
}

#[test]
fn a_verify_looks_for_the_tests_of_the_multisuite_in_which_it_is_written() {
    let matrix = with_suites(
        "- {name: one, steps: [verify db]}
- {name: two, extends: one, steps: [verify db]}
- {name: three, extends: two, steps: [verify db]}",
    );
    let three = cluster(&matrix, "three-a");
    let verifies = three.verifies("db").iter();
    let names = Vec::from_iter(verifies.map(|step| three.multisuites_of(Some(step))));
    let expected = [&["one"][..], &["two", "one"], &["three", "two", "one"]];
    assert_eq!(names, expected);
}

#[test]
fn a_wrong_parent_is_reported_once() {
    let with_parents = |parents: [&str; 3]| {
        let items = ["one", "two", "three"].into_iter().zip(parents);
        let items = items.map(|(name, parent)| {
            format!("- {{name: {name}, extends: {parent}, steps: [sleep 1s]}}\n")
        });
        errors(&items.collect::<String>())
    };
    for (parents, message) in [
        (["two", "three", "two"], "a cycle: two -> three -> two"),
        (["one", "one", "two"], "a cycle: one -> one"),
        (["db", "one", "two"], "`extends` names no multisuite: `db`"),
        (["[two]", "one", "two"], "`extends` must be text"),
    ] {
        let found = with_parents(parents);
        assert!(found.len() == 1 && found[0].contains(message), "{found:?}");
    }
}

#[test]
fn the_length_of_a_chain_is_limited() {
    let mut text = "- {name: m0, steps: [converge db]}\n".to_owned();
    for parent in 0..33 {
        let child = parent + 1;
        text += &format!("- {{name: m{child}, extends: m{parent}, steps: [verify db]}}\n");
    }
    let expected = "`m33` inherits from more than 32 multisuites";
    assert_eq!(errors(&text), [expected]);
}

#[test]
fn the_name_of_a_copy_must_be_free() {
    let found = errors(
        "- {name: one, includes: [a], steps: [converge db]}
- {name: two, extends: one, steps: [verify db]}
- {name: two_db, extends: one, steps: [verify db]}",
    );
    let expected = "the cluster `two-db-a` has the name of the instance of `db` in `two`";
    assert_eq!(found, [expected]);
}

#[test]
fn every_multisuite_has_its_own_copy_of_every_service() {
    let matrix = build(&format!(
        "{SERVICES}multisuites:
- {{name: one, steps: [kill db, verify client]}}
- {{name: two, steps: [kill db, kill w*]}}
- {{name: three, extends: two, steps: [kill web]}}"
    ));
    let members_of = |name| members(cluster(&matrix, name));
    assert_eq!(members_of("one-a"), ["one-db-a", "client-a", "one-web-a"]);
    assert_eq!(members_of("two-a"), ["two-db-a", "two-web-a"]);
    assert_eq!(members_of("three-a"), ["three-db-a", "three-web-a"]);
    assert_eq!(matrix.instances.len(), 7);
    assert!(matrix.instances.iter().all(|it| it.cluster.is_some()));
}

#[test]
fn services_are_standalone_instances_without_multisuites() {
    assert_eq!(instances(&build(SERVICES)), ["web-a", "db-a", "client-a"]);
}
