//! The verifier, on the workstation through the `exec` transport, with the real tool.
#![cfg(unix)]

use std::collections::BTreeMap;
use std::sync::Arc;

use banquet_exec::transport;
use banquet_sdk::{Context, ErrorKind, Result, State, Target, TestCase, Verifier};
use banquet_sdk_testing::{self as conformance, Bench, VerifierSubject, results};
use banquet_test_kit::needs;
use banquet_testinfra::Testinfra;
use serde_json::{Value, json};

const TESTS: &str = "test/integration/web/testinfra";

fn bench() -> Bench {
    Bench::new(Testinfra, transport::Exec)
}

/// The instance `web` and its peer `db` are the workstation.
fn here(bench: &Bench, values: Value) -> Context {
    let mut cx = bench.cx(values);
    let targets = ["db", "web"].map(|suite| (suite.to_owned(), Target::Local));
    cx.targets = Arc::new(BTreeMap::from(targets));
    cx
}

async fn verify(bench: &Bench, values: Value) -> Result<Vec<TestCase>> {
    bench
        .verify_as(&here(bench, values), &mut State::in_memory())
        .await
}

#[needs("testinfra")]
#[tokio::test]
async fn it_conforms() {
    let bench = bench();
    let bench = bench
        .file(
            "good/test_a.py",
            "def test_a(host): assert host.file('/etc/passwd').exists\n",
        )
        .file(
            "bad/test_a.py",
            "def test_a(host): assert not host.file('/etc/passwd').exists\n",
        );
    let tests = |name: &str| bench.with(json!({"tests": bench.path(name), "remote_exec": true}));
    conformance::verifier(&VerifierSubject {
        verifier: &Testinfra,
        connection: &*bench.connection().await,
        root: bench.root(),
        good: tests("good"),
        failing: tests("bad"),
        wrong: (bench.with(json!({"hosts": {}})), "/hosts"),
    })
    .await;
}

#[needs("testinfra")]
#[tokio::test]
async fn tests_are_cases_on_the_workstation_and_on_the_instance() {
    let bench = bench();
    let bench = bench.file(
        &format!("{TESTS}/test_web.py"),
        "import os, pytest\n\
         def test_user(host): assert host.user().name == os.environ['WHO']\n\
         def test_file(host): assert host.file('/etc/nope').exists\n\
         @pytest.mark.skip(reason='later')\n\
         def test_skip(): pass\n",
    );
    let who = std::process::Command::new("id")
        .arg("-un")
        .output()
        .unwrap();
    let who = String::from_utf8(who.stdout).unwrap();
    for remote_exec in [false, true] {
        let values = json!({"remote_exec": remote_exec, "env_vars": {"WHO": who.trim()}});
        let cases = verify(&bench, values).await.unwrap();
        let mut results = results(&cases);
        results.sort();
        assert_eq!(
            results,
            [
                "+ test_web: test_user[local]",
                "- test_web: test_file[local]",
                "s test_web: test_skip",
            ]
        );
        let failed = cases.iter().find(|case| {
            case.message
                .as_deref()
                .is_some_and(|it| it.contains("/etc/nope"))
        });
        assert!(
            failed.is_some_and(|case| case.duration.is_some()),
            "{cases:?}"
        );
    }
}

#[needs("testinfra")]
#[tokio::test]
async fn modules_name_machines_and_tests_have_their_peers() {
    let bench = bench();
    let bench = bench
        .file(
            &format!("{TESTS}/test_named.py"),
            "testinfra_hosts = ['db']\ndef test_named(host): pass\n",
        )
        .file(
            &format!("{TESTS}/test_peers.py"),
            "def test_peers(peers): assert sorted(peers) == ['db', 'web']\n",
        )
        .file(
            &format!("{TESTS}/test_host.py"),
            "import os\ndef test_host(host): assert os.environ['KITCHEN_HOSTNAME'] == 'h'\n",
        );
    let mut state = State::in_memory();
    state.set("hostname", "h");
    let cases = bench
        .verify_as(&here(&bench, json!({"hosts": ["web"]})), &mut state)
        .await
        .unwrap();
    let results = results(&cases);
    assert!(
        results.iter().all(|line| line.starts_with('+')),
        "{cases:?}"
    );
    assert_eq!(results.len(), 3, "{results:?}");
}

#[needs("testinfra")]
#[tokio::test]
async fn a_machine_that_is_out_of_reach_is_a_config_error_with_a_way_out() {
    let bench = bench();
    let bench = bench.file(&format!("{TESTS}/test_a.py"), "def test_a(host): pass\n");
    let error = bench.verify(json!({})).await.unwrap_err();
    assert_eq!(error.key.as_deref(), Some("/hosts"));
    assert!(
        error.hints[0].contains("remote_exec: true"),
        "{:?}",
        error.hints
    );
}

#[needs("testinfra")]
#[tokio::test]
async fn a_file_that_python_does_not_understand_is_a_failed_case() {
    let bench = bench();
    let bench = bench.file(&format!("{TESTS}/test_a.py"), "def test_a(:\n");
    let cases = verify(&bench, json!({})).await.unwrap();
    assert!(results(&cases)[0].starts_with('-'), "{cases:?}");
    assert!(
        cases[0].message.as_deref().unwrap().contains("SyntaxError"),
        "{cases:?}"
    );
}

#[needs("testinfra")]
#[tokio::test]
async fn no_tests_are_no_cases() {
    let bench = bench();
    assert_eq!(verify(&bench, json!({})).await.unwrap(), []);
    let bench = bench.file(&format!("{TESTS}/test_a.py"), "VALUE = 1\n");
    assert_eq!(verify(&bench, json!({})).await.unwrap(), []);
}

#[needs("testinfra")]
#[tokio::test]
async fn wrong_arguments_are_no_verdict() {
    let bench = bench();
    let bench = bench.file(&format!("{TESTS}/test_a.py"), "def test_a(): pass\n");
    let error = verify(&bench, json!({"extra_flags": "--no-such-option"}))
        .await
        .unwrap_err();
    assert_eq!(error.message, "pytest: exit code 4");
    assert!(error.hints[1].contains("pip install"), "{:?}", error.hints);
}

#[needs("testinfra")]
#[tokio::test]
async fn a_tool_that_is_missing_is_named() {
    let bench = bench();
    let bench = bench.file(&format!("{TESTS}/test_a.py"), "");
    for (remote_exec, place) in [(true, "the instance"), (false, "the workstation")] {
        let values = json!({"pytest": "no-such-pytest -v", "remote_exec": remote_exec});
        let error = verify(&bench, values.clone()).await.unwrap_err();
        assert_eq!(error.kind, ErrorKind::Unsupported);
        let start = format!("find no-such-pytest on {place}: it is not in ");
        assert!(error.message.starts_with(&start), "{error}");
        let (cx, connection) = (here(&bench, values), bench.connection().await);
        let mut findings = Testinfra.doctor(&cx).await.unwrap();
        findings.extend(Testinfra.examine(&cx, &*connection).await.unwrap());
        assert_eq!(findings.len(), 1, "{findings:?}");
    }
    let cx = here(&bench, json!({"pytest": "python3 -c pass"}));
    let findings = Testinfra.doctor(&cx).await.unwrap();
    assert_eq!(
        findings[0].message,
        "python3 -c pass has no plugin testinfra"
    );
}
