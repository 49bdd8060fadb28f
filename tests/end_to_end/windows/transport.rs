//! The transports `winrm` and `ssh`.

use std::io::{Read, Write};
use std::net::TcpListener;

use banquet_proxy::Proxy;
use banquet_sdk::{Context, Identity, State, Transport};
use banquet_sdk_testing::{Subject, settings};
use banquet_system::cleanup::complete;
use banquet_test_kit::stand_ins::windows::{StandIn, python};
use banquet_winrm::Winrm;
use serde_json::{Value, json};

use super::{on, running};
use crate::support::{Project, needs};

async fn conforms(transport: impl Transport + 'static, settings: Value) {
    let port = TcpListener::bind("127.0.0.1:0")
        .unwrap()
        .local_addr()
        .unwrap()
        .port();
    let echo = format!(
        "$l = [Net.Sockets.TcpListener]::new([ipaddress]::Loopback, {port}); $l.Start(); $s = $l.AcceptTcpClient().GetStream(); $s.CopyTo($s)"
    );
    let subject = Subject::new(Proxy, transport)
        .on_windows()
        .driver_settings(json!({"host": "127.0.0.1"}))
        .transport_settings(settings)
        .listen(port, echo);
    banquet_sdk_testing::connection(&subject).await;
}

#[needs("winrm")]
#[tokio::test]
async fn winrm_conforms_with_the_small_envelopes_of_old_servers() {
    let machine = StandIn::start("--max-envelope-kb 150");
    conforms(Winrm, machine.settings()).await;
}

/// Settings that reach `machine` through a real sshd with `shell` as the login shell.
fn over_ssh(machine: &StandIn, shell: &str) -> Value {
    let at = |name| machine.path(name).display().to_string();
    let made = std::process::Command::new("ssh-keygen")
        .args(["-q", "-t", "ed25519", "-N", "", "-f", &at("id")])
        .status();
    assert!(made.unwrap().success());
    let config = format!(
        "HostKey {0}\nAuthorizedKeysFile {0}.pub\nStrictModes no\nSetEnv SHLVL=2\nForceCommand . {1}; {shell} -c \"$SSH_ORIGINAL_COMMAND\"\n",
        at("id"),
        at("variables")
    );
    std::fs::write(at("sshd"), config).unwrap();
    std::fs::create_dir_all("/run/sshd").unwrap();
    json!({"name": "ssh", "username": "root", "ssh_key": at("id"), "proxy_command": format!("/usr/sbin/sshd -i -f {}", at("sshd"))})
}

#[needs("winrm", "root")]
#[tokio::test]
async fn ssh_conforms() {
    let machine = StandIn::start("");
    conforms(banquet_ssh::Ssh::default(), over_ssh(&machine, "sh")).await;
}

#[needs("winrm", "root")]
#[test]
fn powershell_as_the_login_shell_keeps_the_exit_code() {
    let machine = StandIn::start("");
    let config = json!({"transport": over_ssh(&machine, "powershell"), "provisioner": {"name": "shell", "command": "exit 35"}});
    on(&machine, &config.to_string())
        .kitchen("converge")
        .exits(11)
        .complains("exit code 35");
}

#[needs("winrm")]
#[test]
fn pywinrm_and_pypsrp_accept_the_stand_in() {
    for (scheme, options) in [("http", ""), ("https", "--https")] {
        let machine = StandIn::start(options);
        assert!(
            python()
                .args(["peers.py", scheme])
                .envs(&machine.variables)
                .status()
                .unwrap()
                .success()
        );
    }
}

#[needs("winrm")]
#[test]
fn each_way_to_log_in_works_and_leaves_no_shell() {
    for (options, keys) in [
        ("", r"username: 'LAB\jörg'"),
        (
            "--basic --allow-unencrypted",
            "winrm_transport: ':plaintext'",
        ),
        ("--https", "winrm_transport: ssl, ca_trust_path: C/cert.pem"),
        (
            "--https --negotiate-client-certificate",
            "winrm_transport: ssl, password: null, client_cert: C/cert.pem, client_key: C/key.pem",
        ),
    ] {
        let machine = StandIn::start(&format!("--max-shells 1 {options}"));
        let project = running(
            &machine,
            &keys.replace("C/", machine.path("").to_str().unwrap()),
            "12345 * 2",
        );
        project
            .kitchen("converge -l debug")
            .succeeds()
            .prints("24690")
            .prints_no(&machine.variables["WINDOWS_PASSWORD"]);
        project.kitchen("exec a -c 1").succeeds();
        assert_eq!(machine.requests().pop().unwrap().0, "Delete");
    }
}

#[needs("winrm")]
#[test]
fn client_certificate_fails_at_once_with_a_default_listener() {
    let machine = StandIn::start("--https");
    let keys = format!(
        "winrm_transport: ssl, password: null, client_cert: {}, client_key: {}",
        machine.path("cert.pem").display(),
        machine.path("key.pem").display()
    );
    running(&machine, &keys, "1")
        .kitchen("converge")
        .exits(3)
        .prints_no("trying again")
        .complains("clientcertnegotiation=enable");
}

#[needs("winrm")]
#[test]
fn each_refusal_says_what_to_do() {
    for (options, keys, code, said) in [
        (
            "",
            "password: wrong-one",
            20,
            "Check `username` and `password`",
        ),
        ("", "password: null", 3, "there is no password"),
        ("", "username: guest", 20, "must be an administrator"),
        ("", "winrm_transport: kerberos", 3, "Use `negotiate`"),
        (
            "--basic",
            "winrm_transport: plaintext",
            20,
            "AllowUnencrypted",
        ),
        (
            "--https",
            "winrm_transport: ssl, no_ssl_peer_verification: false",
            3,
            "not trusted",
        ),
        ("--max-shells 0", "", 20, "MaxShellsPerUser"),
        ("--max-envelope-kb 1", "", 20, "MaxEnvelopeSizekb"),
        (
            "",
            "elevated: true, elevated_password: wrong-one",
            20,
            "elevated_password",
        ),
    ] {
        let machine = StandIn::start(options);
        running(&machine, keys, "1")
            .kitchen("converge")
            .exits(code)
            .complains(said);
    }
}

#[needs("winrm")]
#[test]
fn the_page_of_a_web_server_or_a_proxy_is_quoted() {
    let machine = StandIn::start("");
    for status in [200, 407] {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let keys = format!(
            "connection_retries: 1, port: {}",
            listener.local_addr().unwrap().port()
        );
        std::thread::spawn(move || {
            let mut stream = listener.accept().unwrap().0;
            assert!(stream.read(&mut [0; 4096]).unwrap() > 0);
            write!(
                stream,
                "HTTP/1.1 {status} X\r\n\r\n<html><h1>Welcome</h1></html>"
            )
            .unwrap();
        });
        running(&machine, &keys, "1")
            .kitchen("converge")
            .exits(20)
            .complains("no message of WinRM: Welcome");
    }
}

#[needs("winrm")]
#[test]
fn a_quiet_command_outlasts_the_operation_timeout() {
    let machine = StandIn::start("");
    running(&machine, "operation_timeout: 1", "Start-Sleep 3; exit 9")
        .kitchen("converge")
        .exits(11)
        .complains("exit code 9");
}

#[needs("winrm")]
#[test]
fn an_elevated_command_runs_as_a_task_that_is_removed() {
    let machine = StandIn::start("");
    let project = on(
        &machine,
        "transport: {elevated: true, elevated_username: System}\nprovisioner: {name: shell}",
    )
    .file("bootstrap.ps1", "\"I am $env:USERNAME\"; exit 4");
    project
        .kitchen("converge")
        .exits(11)
        .prints("I am System")
        .complains("exit code 4");
    assert_eq!(machine.path("Tasks").read_dir().unwrap().count(), 0);
}

#[needs("winrm")]
#[test]
fn destroy_ends_the_command_of_a_killed_run() {
    for keys in ["", "elevated: true"] {
        let machine = StandIn::start("--max-shells 1");
        let project = running(
            &machine,
            keys,
            r"Set-Content C:\pid $PID; 12345 * 2; Start-Sleep 600",
        );
        project
            .start("converge")
            .until("24690")
            .signal("KILL")
            .wait();
        project.kitchen("destroy").succeeds();
        running(
            &machine,
            "",
            r"Get-Process | Where-Object Id -eq (Get-Content C:\pid) | Wait-Process -Timeout 60",
        )
        .kitchen("converge")
        .succeeds();
    }
}

#[needs("winrm")]
#[tokio::test]
async fn many_files_need_few_requests_and_are_sent_once() {
    let machine = StandIn::start("");
    let project = Project::new().file("tree/0", "");
    let mut content = vec![0; 1_024_000];
    rand::fill(&mut content[..]);
    std::fs::write(project.path().join("archive"), &content).unwrap();
    for (name, part) in content.chunks(1024).enumerate() {
        std::fs::write(project.path().join(format!("tree/{name}")), part).unwrap();
    }
    let cx = Context::for_tests(
        Identity::for_tests(),
        project.path().join("home"),
        settings(machine.settings()),
    );
    let mut state = State::in_memory();
    state.set("hostname", "127.0.0.1");
    let connection = Winrm.connect(&cx, &state).await.unwrap();
    machine.requests();
    let upload = async |name| {
        complete(connection.upload(&[&project.path().join(name)], r"C:\up"))
            .await
            .unwrap();
        machine.requests()
    };
    let (archive, tree, again) = (
        upload("archive").await,
        upload("tree").await,
        upload("tree").await,
    );
    assert!(
        tree.len() <= archive.len() + 3,
        "{tree:?} against {archive:?}"
    );
    // The second upload has only the list of names and hashes.
    assert!(
        again.iter().map(|it| it.1).sum::<usize>() < 200_000,
        "{again:?}"
    );
    assert_eq!(
        std::fs::read(machine.path("up/tree/999")).unwrap(),
        content[999 * 1024..]
    );
}

#[needs("winrm")]
#[test]
fn login_gives_the_password_on_standard_input() {
    let machine = StandIn::start("");
    let project = on(&machine, "{}").script(
        "bin/xfreerdp3",
        "#!/bin/sh\necho \"$@\" >arguments; cat >input",
    );
    let path = format!("{}/bin:/usr/bin:/bin", project.path().display());
    let project = project.env("PATH", &path);
    project.kitchen("create").succeeds();
    project.kitchen("login a").succeeds();
    assert_eq!(
        project.read("arguments"),
        "/u:administrator /d:. /v:127.0.0.1:3389 /cert:tofu /from-stdin:force\n"
    );
    assert_eq!(
        project.read("input").trim(),
        machine.variables["WINDOWS_PASSWORD"]
    );
}
