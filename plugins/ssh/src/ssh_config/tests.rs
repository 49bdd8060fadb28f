use super::*;

fn of(text: &str, host: &str) -> HostSettings {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("config");
    std::fs::write(&file, text).unwrap();
    settings(&file, &[], None, host, "me").unwrap()
}

#[test]
fn the_first_value_wins() {
    let text = "Host web*\n  Port 2222\n  User=deploy\nHost *\n  Port 22\n  HostName %h.example\n";
    let web = of(text, "web1");
    assert_eq!(
        (web.port, web.user.as_deref()),
        (Some(2222), Some("deploy"))
    );
    assert_eq!(web.host_name.as_deref(), Some("web1.example"));
    assert_eq!(of(text, "db").port, Some(22));
    assert_eq!(of(text, "db").user, None);
}

#[test]
fn a_pattern_may_refuse() {
    let text = "Host 10.0.0.* !10.0.0.9\nUser a\n";
    assert_eq!(of(text, "10.0.0.1").user.as_deref(), Some("a"));
    assert_eq!(of(text, "10.0.0.9").user, None);
}

#[test]
fn identity_files_collect_and_quotes_hold_spaces() {
    let text = "identityfile \"my key\" # comment\nHost x\nIdentityFile other\n";
    assert_eq!(of(text, "x").identity_files, ["my key", "other"]);
}

#[test]
fn a_condition_that_cannot_be_checked_is_passed_over() {
    let text = "Match exec \"true\"\n  User wrong\nMatch host db,web user me\n  User right\n";
    assert_eq!(of(text, "web").user.as_deref(), Some("right"));
    assert_eq!(of(text, "other").user, None);
}

#[test]
fn a_proxy_command_is_kept_whole() {
    let text = "ProxyCommand  ssh -q \"a b\" %h # not a comment\n";
    assert_eq!(
        of(text, "x").proxy_command.as_deref(),
        Some("ssh -q \"a b\" %h # not a comment")
    );
}

#[test]
fn includes_are_read_in_place() {
    let directory = tempfile::tempdir().unwrap();
    let write = |name: &str, text: &str| {
        std::fs::write(directory.path().join(name), text).unwrap();
    };
    write("config", "Host web\nInclude conf_*\nHost *\nUser late\n");
    write("conf_a", "User early\n");
    write("other", "Port 1\n");
    let file = directory.path().join("config");
    let found = settings(&file, &[], None, "web", "me").unwrap();
    assert_eq!((found.user.as_deref(), found.port), (Some("early"), None));
    let found = settings(&file, &[], None, "db", "me").unwrap();
    assert_eq!(found.user.as_deref(), Some("late"));
}

#[test]
fn system_file_fills_gaps_but_sends_no_variables() {
    let directory = tempfile::tempdir().unwrap();
    let [user, system] = ["user", "system"].map(|name| directory.path().join(name));
    std::fs::write(&user, "Port 1\nSendEnv APP_* OLD\nSendEnv -OLD\n").unwrap();
    std::fs::write(&system, "Port 2\nUser a\nSendEnv LANG\nSetEnv B=\"c d\"\n").unwrap();
    let found = settings(&user, &[&system], None, "web", "me").unwrap();
    assert_eq!((found.port, found.user.as_deref()), (Some(1), Some("a")));
    let workstation = ["APP_A", "LANG", "OLD"].map(|name| (name.into(), "1".into()));
    assert_eq!(
        found.environment(workstation.into_iter()),
        [("APP_A".into(), "1".into()), ("B".into(), "c d".into())]
    );
}

#[test]
fn no_file_has_no_settings() {
    let nowhere = Path::new("/there/is/no/such/config");
    assert_eq!(
        settings(nowhere, &[], None, "web", "me").unwrap(),
        HostSettings::default()
    );
}
