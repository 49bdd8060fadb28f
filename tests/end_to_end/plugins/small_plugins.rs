//! `localhost`, the directories that busser skips, and the help of a broken plugin.
#![cfg(unix)]

use crate::support::Project;

fn project(plugins: &str) -> Project {
    let config = format!("{plugins}\nplatforms: [{{name: linux}}]\nsuites: [{{name: default}}]\n");
    Project::new().file("kitchen.yml", &config)
}

#[test]
fn localhost_runs_on_the_workstation_in_a_private_directory() {
    for plugins in [
        "driver: {name: localhost, clean_up_on_destroy: true}\ntransport: {name: ssh}",
        "driver: {name: dummy}\ntransport: {name: localhost}",
    ] {
        let provisioner = "provisioner: {name: shell, script: mark.sh, sudo: false}";
        let project = project(&format!("{plugins}\n{provisioner}"));
        let marker = project.path().join("marker");
        let script = format!("#!/bin/sh\necho \"$0\" >'{}'\n", marker.display());
        let project = project.script("mark.sh", &script);
        project.kitchen("validate").succeeds().prints_no("⚠");
        project.kitchen("converge").succeeds();
        let uploaded = project.read("marker");
        assert!(uploaded.contains("/kitchen-"), "{uploaded}");
        project.kitchen("destroy").succeeds();
        assert!(!std::path::Path::new(uploaded.trim()).exists());
    }
}

#[test]
fn localhost_warns_that_it_cleans_up_anyway() {
    project("driver: {name: localhost, clean_up_on_destroy: false}")
        .kitchen("validate")
        .succeeds()
        .prints("`destroy` removes the files");
}

#[test]
fn busser_skips_the_directories_of_provisioners() {
    let tests = "test/integration/default";
    let project = project(&format!(
        "driver: exec\nverifier: {{name: busser, sudo: false}}\n\
         provisioner: {{name: shell, sudo: false, script: ./{tests}/scripts/setup.sh}}"
    ))
    .script(&format!("{tests}/scripts/setup.sh"), "#!/bin/sh\n")
    .file(&format!("{tests}/bash/a_test.sh"), "echo the test ran\n")
    .file(&format!("{tests}/puppet/manifests/site.pp"), "")
    .file(&format!("{tests}/group_vars/all.yml"), "");
    project
        .kitchen("test --destroy=always")
        .succeeds()
        .prints("the test ran");

    project.write(&format!("{tests}/cucumber/a.feature"), "");
    project
        .kitchen("test --destroy=always")
        .exits(3)
        .complains("nothing here runs the tests");
}

#[test]
fn help_shows_why_a_handshake_fails() {
    let script = "#!/bin/sh\necho 'missing-module' >&2\nexit 1\n";
    let project = Project::new()
        .script("kitchen-plugins/kitchen-verifier-port", script)
        .script("kitchen-plugins/kitchen-driver-shell", script);
    project
        .kitchen("help port")
        .exits(3)
        .complains("missing-module");
    project
        .kitchen("help shell")
        .succeeds()
        .prints("shell, a provisioner")
        .complains("missing-module");
}
