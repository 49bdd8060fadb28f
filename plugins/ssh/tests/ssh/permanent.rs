//! Which failures end the wait for a machine, and which do not.

use banquet_sdk::{Error, Line, Output, State, Transport, async_trait};
use banquet_ssh::Ssh;
use banquet_test_kit::needs;
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use crate::server::{Sshd, context, keygen, user};

/// The test settings allow no time to wait, so a temporary failure names the limit that ran out.
pub fn was_retried(error: &Error) -> bool {
    error.hints.iter().any(|hint| hint.starts_with("Waited"))
}

async fn fails(sshd: &Sshd, settings: Value, text: &str) -> Error {
    let error = sshd.connect(settings).await.err().unwrap();
    assert!(error.message.contains(text), "{error}");
    error
}

#[needs("sshd")]
#[tokio::test]
async fn incompatible_server_fails_at_once() {
    for (config, text) in [
        (
            "KexAlgorithms sntrup761x25519-sha512@openssh.com",
            "no key exchange in common",
        ),
        (
            "Ciphers 3des-cbc",
            "no cipher in common: the server offers 3des-cbc",
        ),
        ("Ciphers aes128-ctr\nMACs hmac-md5", "no MAC in common"),
        ("MaxSessions 0", "opens no more sessions"),
    ] {
        let sshd = Sshd::with(config);
        assert!(
            !was_retried(&fails(&sshd, json!({}), text).await),
            "{config}"
        );
    }
}

#[needs("sshd")]
#[tokio::test]
async fn gateway_that_forbids_forwarding_fails_at_once() {
    let sshd = Sshd::with("AllowTcpForwarding no");
    let settings = json!({"proxy_jump": format!("{}@127.0.0.1:{}", user(), sshd.port)});
    assert!(!was_retried(&fails(&sshd, settings, "forbid").await));
}

#[needs("sshd")]
#[tokio::test]
async fn only_a_missing_proxy_command_is_permanent() {
    let sshd = Sshd::start();
    let missing = json!({"ssh_proxy_command": "no-such-program %h"});
    assert!(!was_retried(
        &fails(&sshd, missing, "no-such-program").await
    ));
    let failing = json!({"ssh_proxy_command": "echo not up yet >&2; exit 1"});
    assert!(was_retried(&fails(&sshd, failing, "not up yet").await));
}

#[needs("sshd")]
#[tokio::test]
async fn other_protocol_is_permanent_and_a_busy_server_is_not() {
    let sshd = Sshd::start();
    for (greeting, is_temporary) in [
        ("HTTP/1.1 400 Bad Request", false),
        ("Exceeded MaxStartups", true),
    ] {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let settings = json!({"port": listener.local_addr().unwrap().port()});
        let serving = async {
            let (mut client, _) = listener.accept().await.unwrap();
            while client.read_u8().await.unwrap() != b'\n' {}
            client
                .write_all(format!("{greeting}\r\n").as_bytes())
                .await
                .unwrap();
        };
        let (error, ()) = tokio::join!(fails(&sshd, settings, greeting), serving);
        assert_eq!(was_retried(&error), is_temporary, "{error}");
    }
}

#[needs("sshd")]
#[tokio::test]
async fn unresolvable_name_fails_after_connection_retries() {
    let sshd = Sshd::start();
    // The resolver rejects an empty label without asking a server.
    let settings = json!({"hostname": "no..name", "max_wait_until_ready": 600});
    let error = fails(&sshd, settings, "no..name").await;
    assert!(error.hints[0].contains("connection_retries"), "{error}");
}

#[needs("sshd")]
#[tokio::test]
async fn password_is_retried_while_the_server_takes_only_keys() {
    let sshd = Sshd::with("AuthenticationMethods publickey");
    std::fs::write(
        sshd.path("client"),
        "IdentityAgent none\nIdentityFile missing\n",
    )
    .unwrap();
    let mut settings = json!({"ssh_key": null, "ssh_config_file": "client"});
    assert!(!was_retried(
        &fails(&sshd, settings.clone(), "nothing to try").await
    ));
    settings["password"] = "later".into();
    assert!(was_retried(
        &fails(&sshd, settings, "takes publickey").await
    ));
}

#[needs("sshd")]
#[tokio::test]
async fn boot_banner_extends_the_wait_for_a_refused_login() {
    let files = Sshd::start();
    std::fs::write(files.path("banner"), "System is booting up.\n").unwrap();
    let sshd = Sshd::with(&format!("Banner {}", files.path("banner").display()));
    let error = fails(&sshd, json!({"ssh_key": files.path("id")}), "booting up").await;
    assert!(
        error.hints.concat().contains("max_wait_until_ready"),
        "{error}"
    );
}

/// Authorizes the key `late` as soon as the transport reports a refusal.
struct KeyInstaller(Sshd);

#[async_trait]
impl Output for KeyInstaller {
    async fn line(&self, line: Line) {
        assert!(line.text.contains("refused key"), "{}", line.text);
        self.0.authorize("late");
    }
}

#[needs("sshd")]
#[tokio::test]
async fn key_that_is_installed_late_is_waited_for() {
    let sshd = Sshd::start();
    keygen(&sshd.path("late"), "ed25519", "");
    let settings =
        sshd.settings_with(json!({"ssh_key": "late", "max_wait_until_authenticated": 600}));
    let mut cx = context(settings, sshd.directory.path());
    cx.output = std::sync::Arc::new(KeyInstaller(sshd));
    Ssh::default()
        .connect(&cx, &State::in_memory())
        .await
        .unwrap();
}
