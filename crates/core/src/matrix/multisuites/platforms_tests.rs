//! `platforms` and `combinations` of a multisuite, and filters that name combinations.

use std::collections::BTreeSet;

use crate::config::Problem;
use crate::matrix::tests::load;
use crate::matrix::{Cluster, Matrix, NoPlugins, each};

const FILE: &str = "
platforms: [{name: a}, {name: b}, {name: win}]
suites:
- {name: server, excludes: [win]}
- {name: client}
- {name: db, includes: [b, win]}
- {name: web, count: 2}
multisuites: ";
const BOTH: &str = "platforms: {server: [a, b], client: all}";

fn build_file(text: &str) -> Result<Matrix, Problem> {
    let config = load(text).unwrap();
    let matrix = Matrix::build(&config, &NoPlugins).map_err(|error| error.problems[0].clone())?;
    match matrix.refusals.first() {
        Some(refusal) => Err(refusal.clone()),
        None => Ok(matrix),
    }
}

fn build(multisuites: &str) -> Result<Matrix, Problem> {
    build_file(&format!("{FILE}[{multisuites}]"))
}

fn multisuite(keys: &str, steps: &str) -> String {
    format!("{{name: m, {keys}, steps: [converge server client, {steps}]}}")
}

fn list_platforms(cluster: &Cluster) -> String {
    let platforms = cluster.members.iter().map(|member| &*member.platform);
    platforms.collect::<Vec<_>>().join("+")
}

fn combinations(keys: &str) -> String {
    let matrix = build(&multisuite(keys, "verify client")).unwrap();
    let clusters = matrix
        .clusters
        .iter()
        .map(|cluster| list_platforms(cluster));
    clusters.collect::<Vec<_>>().join(" ")
}

/// For each cluster, the suites that have a step `verify`.
fn verified(step: &str) -> String {
    let matrix = build(&multisuite(BOTH, step)).unwrap();
    let mut clusters = Vec::new();
    for cluster in &matrix.clusters {
        let mut suites = Vec::new();
        for node in &cluster.steps[1..] {
            each(node, &mut |step| suites.extend(step.suites().cloned()));
        }
        if !suites.is_empty() {
            clusters.push(format!("{}:{}", list_platforms(cluster), suites.join(",")));
        }
    }
    clusters.join(" ")
}

#[test]
fn each_combination_is_a_cluster_with_its_own_machines() {
    let matrix = build(&multisuite(BOTH, "verify client")).unwrap();
    assert_eq!(combinations(BOTH), "a+a a+b a+win b+a b+b b+win");
    let cluster = &matrix.clusters[2];
    assert_eq!(cluster.name, "m-server-a-client-win");
    assert_eq!(cluster.members[1].name, "client-in-m-server-a-client-win");
    let transports = cluster.members.iter().map(|member| &*member.transport.name);
    assert_eq!(transports.collect::<Vec<_>>(), ["ssh", "winrm"]);
    let clients = matrix
        .instances
        .iter()
        .filter(|instance| instance.suite == "client");
    assert_eq!(clients.count(), 6);
    assert_eq!(matrix.select(Some("client-win")).unwrap().clusters.len(), 2);
}

#[test]
fn other_multisuites_keep_their_names() {
    let plain = "{name: old, includes: [a], steps: [converge server client]}";
    let matrix = build(&format!("{}, {plain}", multisuite(BOTH, "verify client"))).unwrap();
    let old = matrix.clusters.last().unwrap();
    let names = [&old.name, &old.members[0].name, &old.members[1].name];
    assert_eq!(names, ["old-a", "server-a", "client-a"]);
}

#[test]
fn other_members_are_on_their_first_platform() {
    let place = |keys: &str| {
        let matrix = build(&multisuite(keys, "converge db web1")).unwrap();
        list_platforms(matrix.clusters.last().unwrap())
    };
    assert_eq!(place("platforms: {client: win}"), "a+win+b+a");
    assert_eq!(
        place("platforms: {client: win}, excludes: [a]"),
        "b+win+b+b"
    );
}

#[test]
fn key_adds_its_suites_unless_one_is_a_member() {
    let members = |steps: &str| {
        let matrix = build(&multisuite("platforms: {web: a, db: b}", steps)).unwrap();
        let suites = matrix.clusters[0]
            .members
            .iter()
            .map(|member| &*member.suite);
        suites.collect::<Vec<_>>().join(" ")
    };
    assert_eq!(members("verify all"), "server client web1 web2 db");
    assert_eq!(members("converge web2"), "server client web2 db");
}

#[test]
fn first_key_that_matches_a_suite_decides() {
    let text = "{name: m, platforms: {web2: b, 'role:web': [a, win]}, steps: [converge web]}";
    let matrix = build(text).unwrap();
    assert_eq!(matrix.clusters[1].name, "m-web2-b-web-win");
    assert_eq!(list_platforms(&matrix.clusters[1]), "win+b");
}

#[test]
fn filters_choose_combinations() {
    for (filter, expected) in [
        (
            "excludes: [{server: a, client: [b, win]}]",
            "a+a b+a b+b b+win",
        ),
        ("excludes: [a]", "b+b b+win"),
        ("includes: [b, win]", "b+b b+win"),
        ("includes: {client: /^w/}", "a+win b+win"),
        ("includes: [a, win], excludes: {client: a}", "a+win"),
    ] {
        assert_eq!(
            combinations(&format!("{BOTH}, {filter}")),
            expected,
            "{filter}"
        );
    }
}

#[test]
fn filter_of_a_step_looks_at_its_members() {
    for (step, expected) in [
        (
            "{step: verify client, includes: [b]}",
            "a+b:client b+b:client",
        ),
        (
            "{step: verify server, excludes: [a, win]}",
            "b+a:server b+b:server b+win:server",
        ),
        (
            "{step: verify all, includes: [win]}",
            "a+win:client b+win:client",
        ),
        (
            "{step: verify any:*, includes: [win]}",
            "a+win:client b+win:client",
        ),
        (
            "{step: kill client, includes: [b]}",
            "a+b:client b+b:client",
        ),
        (
            "{step: verify server, includes: {client: win}}",
            "a+win:server b+win:server",
        ),
        (
            "{steps: [verify server], includes: {client: win}}",
            "a+win:server b+win:server",
        ),
        (
            "{steps: [verify server], excludes: [a, win]}",
            "b+a:server b+b:server b+win:server",
        ),
    ] {
        assert_eq!(verified(step), expected, "{step}");
    }
}

#[test]
fn filter_of_a_block_looks_at_the_members_of_a_role() {
    let count_steps = |step: &str| {
        let steps = format!("converge web, {step}");
        let matrix = build(&multisuite("platforms: {client: [a, b]}", &steps))?;
        let counts = matrix.clusters.iter().map(|cluster| cluster.steps.len());
        Ok::<Vec<usize>, Problem>(counts.collect())
    };
    assert_eq!(
        count_steps("{steps: [verify web], includes: [a]}").unwrap(),
        [3, 3]
    );
    let message = count_steps("{step: kill any:web, includes: [b]}")
        .unwrap_err()
        .message;
    assert_eq!(message, "this step is done on no platform");
    let message = count_steps("{steps: [verify all], includes: [a]}")
        .unwrap_err()
        .message;
    assert!(message.contains("whose platform"), "{message}");
}

#[test]
fn alias_of_a_step_that_runs_nowhere_is_refused() {
    let first = "{name: m, steps: [converge client, &only {step: verify client, includes: [b]}";
    for rest in [
        "]}, {name: n, includes: [a], steps: [converge client, *only ]}",
        ", {includes: [a], steps: [converge client, *only ]}]}",
    ] {
        let message = build(&format!("{first}{rest}")).unwrap_err().message;
        assert_eq!(message, "this step is done on no platform", "{rest}");
    }
}

#[test]
fn heir_has_the_combinations_of_its_parent() {
    let heir = "{name: more, extends: m, includes: {client: win}, steps: [converge db]}";
    let matrix = build(&format!("{heir}, {}", multisuite(BOTH, "verify client"))).unwrap();
    assert_eq!(matrix.clusters.len(), 8);
    assert_eq!(matrix.clusters[1].name, "more-server-b-client-win");
    assert_eq!(list_platforms(&matrix.clusters[1]), "b+win+b");
    assert_eq!(matrix.clusters[1].steps.len(), 3);
}

#[test]
fn mistakes_name_their_cause() {
    for (keys, step, expected) in [
        (
            "platforms: [a, b]",
            "",
            "must be a map from suites or roles",
        ),
        ("platforms: {sever: a}", "", "neither a suite nor a role"),
        (
            "platforms: {server: c}",
            "",
            "`c` in `platforms` names no platform",
        ),
        ("platforms: {server: []}", "", "has no platform"),
        ("platforms: {server: [1]}", "", "holds names of platforms"),
        (
            "platforms: {server: [a, win]}",
            "",
            "`server` does not run on `win`",
        ),
        (
            "platforms: {web: a, web1: b}",
            "converge web",
            "earlier keys",
        ),
        ("platforms: {all: win}", "", "`server` is excluded on `win`"),
        (
            "platforms: {server: a}, combinations: some",
            "",
            "one of all, pairs",
        ),
        (
            "platforms: {server: all}, excludes: {db: a}",
            "",
            "`db` is not a key",
        ),
        (
            "platforms: {server: all}, excludes: {server: c}",
            "",
            "names no platform",
        ),
        (
            "platforms: {server: a}, excludes: [a]",
            "",
            "comes to nothing",
        ),
        (
            BOTH,
            "{step: verify server, includes: [win]}",
            "done on no platform",
        ),
        (
            BOTH,
            "{steps: [verify server, verify client], excludes: [win]}",
            "whose platform",
        ),
        (
            BOTH,
            "{step: partition server | client, includes: [a]}",
            "whose platform",
        ),
        (BOTH, "{step: sleep 1s, includes: [a]}", "whose platform"),
        (
            "platforms: {server: all}, excludes: {server: []}",
            "",
            "names no platform",
        ),
    ] {
        let message = build(&multisuite(keys, step)).unwrap_err().message;
        assert!(message.contains(expected), "{keys}: {message}");
    }
    let heir = "{name: more, extends: m, platforms: {client: a}, steps: [verify client]}";
    let message = build(&format!("{}, {heir}", multisuite(BOTH, "")))
        .unwrap_err()
        .message;
    assert!(
        message.contains("cannot have its own `platforms`"),
        "{message}"
    );
}

#[test]
fn combination_without_a_step_is_refused() {
    let text = format!("{{name: m, {BOTH}, steps: [{{step: converge client, excludes: [win]}}]}}");
    assert_eq!(
        build(&text).unwrap_err().message,
        "`m` has no step for the combination {server: a, client: win}"
    );
}

#[test]
fn members_without_a_common_platform_get_the_key_that_helps() {
    let text = "platforms: [{name: a}, {name: b}]\n\
                suites: [{name: server, includes: a}, {name: client, includes: b}]\n\
                multisuites:\n- name: m\n  steps: [converge server client]\n";
    let key = "platforms: {server: a, client: b}";
    assert!(build_file(text).unwrap_err().help.unwrap().contains(key));
    assert_eq!(
        build_file(&format!("{text}  {key}\n"))
            .unwrap()
            .clusters
            .len(),
        1
    );
}

/// `roles` suites, each on `platforms` platforms.
fn build_product(roles: usize, platforms: usize, keys: &str) -> Result<Matrix, Problem> {
    let list =
        |count, item: &dyn Fn(usize) -> String| (0..count).map(item).collect::<Vec<_>>().join(", ");
    build_file(&format!(
        "platforms: [{}]\nsuites: [{}]\nmultisuites: [{{name: m, platforms: {{{}}}, steps: [converge all], {keys}}}]",
        list(platforms, &|number| format!("{{name: p{number}}}")),
        list(roles, &|number| format!("{{name: r{number}}}")),
        list(roles, &|number| format!("r{number}: all")),
    ))
}

fn list_pairs(matrix: &Matrix) -> BTreeSet<[&str; 4]> {
    let mut pairs = BTreeSet::new();
    for cluster in &matrix.clusters {
        for first in &cluster.members {
            for second in &cluster.members {
                pairs.insert([
                    &*first.suite,
                    &first.platform,
                    &second.suite,
                    &second.platform,
                ]);
            }
        }
    }
    pairs
}

#[test]
fn pairs_of_four_roles_on_five_platforms_need_25_clusters() {
    let all = build_product(4, 5, "combinations: all").unwrap();
    let pairs = build_product(4, 5, "combinations: pairs").unwrap();
    assert_eq!((all.clusters.len(), pairs.clusters.len()), (625, 25));
    assert_eq!(list_pairs(&pairs), list_pairs(&all));
}

#[test]
fn pairs_are_those_of_all_allowed_combinations() {
    for filter in [
        "excludes: [p1]",
        "includes: [p1, p2]",
        "excludes: [{r0: p0, r1: [p0, p1]}, {r0: p0, r1: p2, r3: /p0|p1/}]",
        "includes: [{r2: p1, r3: p1}, {r0: p2}], excludes: {r1: p0, r0: p2}",
    ] {
        let all = build_product(4, 3, filter).unwrap();
        let pairs = build_product(4, 3, &format!("combinations: pairs, {filter}")).unwrap();
        assert_eq!(list_pairs(&pairs), list_pairs(&all), "{filter}");
        assert!(pairs.clusters.len() < all.clusters.len(), "{filter}");
    }
}

#[test]
fn large_product_is_refused() {
    let refuse = |roles, platforms, keys| build_product(roles, platforms, keys).unwrap_err();
    let problem = refuse(6, 10, "");
    assert!(
        problem.message.contains("1000000 combinations"),
        "{}",
        problem.message
    );
    assert!(problem.help.unwrap().contains("combinations: pairs"));
    assert!(
        refuse(20, 100, "")
            .message
            .contains("too many combinations")
    );
    assert!(
        refuse(2, 101, "combinations: pairs")
            .message
            .contains("limit is 10000")
    );
    assert!(refuse(21, 1, "").message.contains("21 keys"));
}
