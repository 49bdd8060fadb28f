//! A hint leads to what the user meant.

use banquet_core::matrix::{Form, WarningCode};

use crate::support::{Project, Ran};

fn validate(step: &str) -> Ran {
    let text = format!(
        "driver: dummy\ntransport: dummy\nplatforms: [{{name: host}}]\nsuites: [{{name: web1}}, {{name: db}}]\n\
         multisuites:\n- name: shop\n  steps:\n  - converge web1 db\n  - {step}\n"
    );
    Project::new()
        .file("kitchen.yml", &text)
        .kitchen("validate")
}

#[test]
fn keys_in_the_line_get_a_form_that_is_valid() {
    for (wrong, right) in [
        ("kill web1 for 2s", "{step: kill web1, for: 2s}"),
        ("kill web1 for: 2s", "{step: kill web1, for: 2s}"),
        ("pause web* 2s", "{step: pause web*, for: 2s}"),
        (
            "stop web1 db for 5 seconds",
            "{step: stop web1 db, for: 5 seconds}",
        ),
        (
            "partition db | web1 --for 1s",
            "{step: partition db | web1, for: 1s}",
        ),
        (
            "delay db 100ms for 2s",
            "{step: delay db, by: 100ms, for: 2s}",
        ),
        ("drop db 30%", "{step: drop db, percent: 30%}"),
        ("wait for db port 5432", "{step: wait db, port: 5432}"),
        ("wait 2s", "sleep 2s"),
        ("wait: 30", "sleep 30"),
        ("sleep: 30", "sleep 30"),
        ("partition: [db, web1]", "partition db | web1"),
        (
            "exec db echo Host: x",
            "{step: exec db, command: \"echo Host: x\"}",
        ),
        ("converge db retries=3", "{step: converge db, retries: 3}"),
        (
            "exec db echo name $A",
            "{step: exec db, command: \"echo name $A\"}",
        ),
    ] {
        let printed = validate(wrong).exits(3).transcript();
        assert!(printed.contains(&format!("`- {right}`")), "{printed}");
        validate(right).succeeds();
    }
}

#[test]
fn suggestions_keep_the_meaning() {
    for (step, hint) in [
        ("restart db", "mean `reboot`"),
        ("unpause db", "mean `resume`"),
        ("kill db wbe1", "mean `web1`"),
        ("exec db wbe1", "mean `web1`"),
        ("exec: uptime", "exec SUITE, command: \"uptime\""),
        ("{step: verify db, until: success}", "use `retries`"),
        ("reboot db for 2s", "`kitchen help reboot`"),
        (
            "{step: exec db, command: id, expect: {not_exit_code: 1}}",
            "Known are",
        ),
    ] {
        let printed = validate(step).exits(3).transcript();
        assert!(printed.contains(hint), "{printed}");
    }
}

#[test]
fn command_line_suggestions_keep_the_meaning() {
    let printed = |arguments| Project::new().kitchen(arguments).exits(2).transcript();
    assert!(printed("test --stirct").contains("'--strict'"));
    assert!(!printed("test --no-strict").contains("--strict"));
    let restart = printed("restart");
    assert!(
        restart.contains("'reboot'") && !restart.contains("restore"),
        "{restart}"
    );
    Project::new().kitchen("help restart").prints("`reboot`");
}

#[test]
fn help_lists_the_faults() {
    let page = Project::new().kitchen("help faults").succeeds().out;
    assert!(page.contains("partition MEMBERS | MEMBERS"), "{page}");
    assert!(page.contains("kill MEMBERS"), "{page}");
    assert!(!page.contains("converge MEMBERS"), "{page}");
}

#[test]
fn unknown_help_topic_names_the_lists() {
    let project = Project::new();
    let printed = project.kitchen("help xyzzyxyzzy").exits(2).transcript();
    assert!(printed.contains("`kitchen help steps`"), "{printed}");
}

#[test]
fn help_takes_every_step_and_warning_code() {
    let project = Project::new();
    for form in Form::all().filter(|it| it.is_line() || it.is_key()) {
        let page = project
            .kitchen(&format!("help {}", form.word))
            .succeeds()
            .prints(form.usage);
        form.keys()
            .fold(page, |page, key| page.prints(&format!(" {key}: ")));
    }
    for code in WarningCode::ALL.iter().map(|it| it.name()) {
        project
            .kitchen(&format!("help {code}"))
            .succeeds()
            .prints(&format!("{code}, a warning: "));
    }
}

#[cfg(not(feature = "ec2"))]
#[test]
fn driver_of_another_build_names_its_feature() {
    let project = Project::new().file(
        "kitchen.yml",
        "driver: ec2\nplatforms: [{name: a}]\nsuites: [{name: b}]\n",
    );
    for (command, code) in [("test", 3), ("doctor", 1), ("help ec2", 2)] {
        let printed = project.kitchen(command).exits(code).transcript();
        assert!(
            printed.contains("--features ec2") && !printed.contains("you mean"),
            "{printed}"
        );
    }
}
