//! Services as suites.

use super::{multisuite, project};
use crate::support::needs;

#[needs("compose")]
#[test]
fn second_list_starts_no_process_until_an_input_changes() {
    let services = "services: {web: {<<: *idle, scale: '${COUNT:-2}'}}";
    let project = project(services, "");
    project.kitchen("list --bare").succeeds();
    // Without a PATH, a call of Compose fails.
    let without_compose = |variable: (&str, &str)| {
        let mut command = project.command("list");
        let output = command
            .env("PATH", "/nonexistent")
            .envs([variable])
            .output()
            .unwrap();
        output
            .status
            .success()
            .then(|| String::from_utf8(output.stdout).unwrap())
    };
    assert!(without_compose(("UNUSED", "3")).unwrap().contains("web-2"));
    assert_eq!(without_compose(("COUNT", "3")), None);
    project.write(".env", "COUNT=3\n");
    assert_eq!(without_compose(("UNUSED", "3")), None);
    project.kitchen("list").succeeds().prints("web-3");
}

mod smoke {
    use super::*;

    #[needs("compose")]
    #[test]
    fn platforms_profiles_and_suites_apply() {
        let services = "
services:
  web: {<<: *idle, environment: {VERSION: $VERSION, REGION: $REGION}, deploy: {replicas: 2}}
  tools: {<<: *idle, profiles: [debug]}
  unused: {image: missing, profiles: [other]}";
        let config = "
compose: {profiles: debug, env_file: test.env, environment: {VERSION: '1.9'}}
platforms: [{name: old}, {name: new, compose: {environment: {VERSION: 1.10}}}]
suites:
- name: web
  verifier: {name: shell, remote_exec: true, command: 'echo \"seen $VERSION $REGION\"'}
";
        let steps = multisuite("verify web\n{step: exec tools, command: 'ping -c1 -W5 web-2'}");
        let project = project(services, "").file("test.env", "REGION=north\n");
        project.write("kitchen.yml", &format!("{config}{steps}"));
        let ran = project.kitchen("test --gate --concurrency 2").succeeds();
        ran.prints("[main-web-1-old] seen 1.9 north")
            .prints("[main-web-2-new] seen 1.10 north");
    }

    #[needs("compose")]
    #[test]
    fn secrets_of_services_reach_no_log() {
        let services =
            "services: {db: {<<: *base, env_file: db.env, command: sh -c 'env; sleep 3600'}}";
        let steps = multisuite("{step: wait db, log: {matches: never}, timeout: 2s}");
        let project = project(services, &format!("secrets: [LICENCE]\n{steps}")).file(
            "db.env",
            "DB_PASSWORD=correct-horse\nLICENCE=battery-staple\nREGION=north\n",
        );
        let transcript = project
            .kitchen("test --destroy=always")
            .exits(10)
            .transcript();
        let log = project.read(".kitchen/logs/main-db-compose.log");
        assert!(log.contains("REGION=north"), "{log}");
        let report = project.kitchen("report --format html").out;
        for text in [transcript, log, report] {
            assert!(
                !text.contains("correct-horse") && !text.contains("battery-staple"),
                "{text}"
            );
        }
    }
}
