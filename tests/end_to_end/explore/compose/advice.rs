//! The commands of "How to deploy", on the user's own project.

use serde_json::{Value, json};

use crate::compose::{ANCHORS, free_port};
use crate::support::{Project, needs, project_id};

#[needs("compose", "curl")]
#[test]
fn commands_have_the_options_of_the_project_and_deploy_it() {
    let port = free_port();
    let mut project = Project::new().file(
        "kitchen.yml",
        "compose: {files: [my stack.yml], env_file: live.env, profiles: [site]}",
    );
    let services = format!(
        "name: own{}{ANCHORS}services:
  web: {{<<: *base, init: true, profiles: [site], ports: ['127.0.0.1:${{PORT}}:80'], volumes: ['./www:/www:ro'],
    command: 'sh -c \"cp /www/page /tmp; exec httpd -f -h /tmp\"'}}\n",
        project_id(project.path())
    );
    for (directory, page, more) in [("old/", "old", "  cron: *idle"), ("", "new", "")] {
        project = project
            .file(
                &format!("{directory}my stack.yml"),
                &format!("{services}{more}"),
            )
            .file(&format!("{directory}live.env"), &format!("PORT={port}"))
            .file(&format!("{directory}www/page"), page);
    }
    let url = format!("http://localhost:{port}/page");
    let ran = project
        .kitchen(&format!(
            "explore --upgrade-from old --url {url} --format json"
        ))
        .succeeds();
    let results: Value = serde_json::from_str(&ran.out).unwrap();
    let program = "docker compose -f 'my stack.yml' --env-file live.env --profile site";
    let commands = [
        format!("{program} up -d --remove-orphans"),
        format!("{program} up -d --force-recreate --no-deps web"),
    ];
    assert_eq!(results["upgrade"]["advice"]["commands"], json!(commands));

    let script = format!(
        "trap \"{program} down --remove-orphans\" EXIT
        cp 'my stack.yml' new.yml
        cp 'old/my stack.yml' . && cp old/www/page www
        {program} up -d
        cp new.yml 'my stack.yml' && echo new > www/page
        {}
        {program} ps --format '{{{{.Service}}}}'
        curl -fsS --noproxy '*' --retry 5 --retry-all-errors {url}",
        commands.join("\n")
    );
    let output = project.other_command("sh").args(["-ec", &script]).output();
    let output = output.unwrap();
    assert_eq!(output.stdout, b"web\nnew\n", "{output:?}");
}
