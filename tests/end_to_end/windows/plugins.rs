//! Provisioners and verifiers on Windows.

use std::path::Path;

use banquet_test_kit::stand_ins::windows::StandIn;

use super::{on, running};
use crate::pages::plugins::blocks;
use crate::support::{Project, needs};

#[needs("winrm")]
#[test]
fn a_script_gets_its_arguments_data_and_files() {
    let machine = StandIn::start("");
    let project = on(
        &machine,
        r#"
provisioner:
  name: shell
  script: it's $ä.ps1
  arguments: [-Name, 'a ''b'' "c" $d `n', '1.10']
  environment: {WHEN: '2026-12-25T10:00:00Z'}
  uploads: {data/word: 'C:\new\renamed'}
  downloads: {'C:\said': said.txt}
verifier: {name: shell, remote_exec: true, junit: '$env:TEMP\r.xml', command: "'<testsuite><testcase name=\"mine\"/></testsuite>' > $env:TEMP/r.xml"}
"#,
    );
    let script = "\u{feff}param($Name, $Version)\r\nSet-Content C:\\said \
                  \"$Name $Version $env:WHEN $(Get-Content data/word, C:/new/renamed)\"";
    let project = project
        .file("data/word", "grün")
        .file("it's $ä.ps1", script);
    project.kitchen("test --require-tests").succeeds();
    assert_eq!(
        project.read("said.txt"),
        "a 'b' \"c\" $d `n 1.10 2026-12-25T10:00:00Z grün grün\n"
    );
}

#[needs("winrm")]
#[test]
fn a_script_that_throws_or_does_not_parse_fails() {
    let machine = StandIn::start("");
    for script in [
        "throw 'no'",
        "if (",
        "param([Parameter(Mandatory)]$Missing)",
    ] {
        on(&machine, "provisioner: {name: shell}")
            .file("bootstrap.ps1", script)
            .kitchen("converge")
            .exits(11);
    }
}

#[needs("winrm")]
#[test]
fn a_converge_survives_its_reboot_only_if_it_may_run_again() {
    let machine = StandIn::start("");
    let once = r"if (!(Test-Path C:\rebooted)) { New-Item C:\rebooted; shutdown; Start-Sleep 600 }";
    let plugins = "provisioner: {name: shell, retry_on_exit_code: [35], wait_for_retry: 0}\n\
                   transport: {connection_retries: 50}";
    on(&machine, plugins)
        .file("bootstrap.ps1", once)
        .kitchen("converge")
        .succeeds();
    running(&machine, "", "shutdown; Start-Sleep 600")
        .kitchen("converge")
        .exits(20)
        .complains("retry_on_exit_code");
}

#[needs("winrm")]
#[test]
fn chef_is_installed_once_and_sees_only_the_present_files() {
    let machine = StandIn::start("");
    // Stand-ins for the installer and the client.
    let installer = r##"function Install-Project($project, $channel, $version) {
        "installing $project $channel $version"
        $file = New-Item -Force C:\opscode\chef\bin\chef-client.bat -Value (
            "#!/bin/sh`n" + 'echo "$@"; cd "$TEMP/kitchen"; cat client.rb; find cookbooks')
        chmod +x $file.FullName
    }"##;
    std::fs::write(machine.path("install.ps1"), installer).unwrap();
    let config = format!(
        "provisioner: {{name: chef_infra, product_name: chef, product_version: 18, install_ps1_url: 'file://{}'}}",
        machine.path("install.ps1").display()
    );
    let project = on(&machine, &config)
        .file("cookbooks/a/metadata.rb", "name 'a'")
        .file("cookbooks/a/recipes/old.rb", "");
    project.kitchen("converge").succeeds().prints_in_order(&[
        "installing chef stable 18",
        r"Temp\kitchen/client.rb --log_level auto",
        r##""#{ENV['TEMP']}\\kitchen/cache""##,
        "old.rb",
    ]);
    std::fs::remove_file(project.path().join("cookbooks/a/recipes/old.rb")).unwrap();
    project
        .kitchen("converge")
        .succeeds()
        .prints("installed already")
        .prints("metadata.rb")
        .prints_no("old.rb");
}

#[needs("winrm")]
#[test]
fn pester_reports_cases_also_after_a_failure() {
    let machine = StandIn::start("");
    let page = Path::new("plugins/pester/README.md");
    let project = Project::new()
        .file("kitchen.yml", &blocks(page, "yaml")[0])
        .file(
            "tests/integration/site/Site.Tests.ps1",
            &blocks(page, "powershell")[0],
        )
        .file(
            "kitchen.local.yml",
            &format!(
                "driver: {{name: proxy, host: 127.0.0.1}}\ntransport: {}",
                machine.settings()
            ),
        );
    project
        .kitchen("verify")
        .exits(10)
        .complains("The site.has a page");
    assert!(
        project
            .read("testresults/PesterTestResults.xml")
            .contains("Failure")
    );
    project
        .kitchen(r"exec -c 'New-Item -Force C:\site\index.html'")
        .succeeds();
    project.kitchen("verify --require-tests").succeeds();
    project.write("tests/integration/site/Broken.Tests.ps1", "if (");
    project.kitchen("verify").exits(10);
}

#[needs("testinfra", "winrm")]
#[test]
fn testinfra_logs_in_by_itself() {
    let machine = StandIn::start("");
    let test = "def test_name(host):\n    \
                assert host.check_output('echo $COMPUTERNAME') == 'STAND-IN'\n";
    on(&machine, "verifier: {name: testinfra}")
        .file("test/integration/a/testinfra/test_a.py", test)
        .kitchen("test")
        .succeeds()
        .prints("1 passed")
        .prints_no(&machine.variables["WINDOWS_PASSWORD"]);
}

#[test]
fn what_needs_a_posix_shell_is_refused_before_a_machine_is_made() {
    for plugin in [
        "provisioner: puppet_apply",
        "provisioner: salt_solo",
        "provisioner: ansible_playbook",
        "verifier: bats",
        "verifier: goss",
        "verifier: serverspec",
        "transport: exec",
    ] {
        let config = format!(
            "driver: vagrant\n{plugin}\nplatforms: [{{name: windows-2022}}]\nsuites: [{{name: a}}]"
        );
        Project::new()
            .file("kitchen.yml", &config)
            .kitchen("test")
            .exits(3)
            .complains("needs a POSIX shell")
            .prints_no("Creating");
    }
}

#[needs("winrm")]
#[test]
fn every_script_parses_and_needs_no_powershell_7() {
    let machine = StandIn::start("");
    let script = r#"$ErrorActionPreference = 'Stop'
        foreach ($file in Get-ChildItem -Recurse -Filter *.ps1 "$args/crates", "$args/plugins") {
            $tokens = $errors = $null
            $null = [Management.Automation.Language.Parser]::ParseFile($file, [ref]$tokens, [ref]$errors)
            if ($errors -or $tokens.Kind -match '^(Question|AndAnd|OrOr)') { throw "${file}: $errors" }
            $file.Name
        }"#;
    let config = format!(
        "provisioner: {{name: shell, arguments: [{:?}]}}",
        env!("CARGO_MANIFEST_DIR")
    );
    on(&machine, &config)
        .file("bootstrap.ps1", script)
        .kitchen("converge")
        .succeeds()
        .prints("open_winrm.ps1");
}
