//! Formats of keys, certificates, and the order in which credentials are tried.

use banquet_sdk::Transport;
use banquet_ssh::Ssh;
use banquet_test_kit::needs;
use serde_json::json;

use crate::agent::Agent;
use crate::server::{Sshd, answer, context, keygen, ssh_keygen, user};

#[needs("sshd")]
#[tokio::test]
async fn keys_in_pem_formats_work() {
    let sshd = Sshd::start();
    for (name, options) in [
        ("rsa", "-t rsa -b 2048 -m PEM"),
        ("sec1", "-t ecdsa -m PEM"),
        ("pkcs8", "-t ecdsa -b 521 -m PKCS8"),
    ] {
        ssh_keygen(sshd.directory.path(), &format!("{options} -N '' -f {name}"));
        sshd.authorize(name);
        let settings = json!({"ssh_key": name, "ssh_key_passphrase": "for another key"});
        assert_eq!(sshd.notes_of_login(settings).await, "");
    }
}

#[needs("sshd")]
#[tokio::test]
async fn certificates_work_beside_the_key_in_the_agent_and_by_name() {
    let authority = Sshd::start();
    let trusted = format!("TrustedUserCAKeys {}", authority.path("id.pub").display());
    let sshd = Sshd::with(&trusted);
    let agent = Agent::start(&sshd);
    for (name, options) in [("ed25519", "-t ed25519"), ("rsa", "-t rsa -b 2048")] {
        let (directory, signer) = (sshd.directory.path(), authority.path("id"));
        ssh_keygen(directory, &format!("{options} -N '' -f {name}"));
        let signing = format!("-s {} -I test -n {} {name}.pub", signer.display(), user());
        ssh_keygen(directory, &signing);
        sshd.connect(json!({"ssh_key": name})).await.unwrap();

        agent.add(name, &sshd);
        std::fs::rename(sshd.path(&format!("{name}-cert.pub")), sshd.path("moved")).unwrap();
        assert!(sshd.connect(json!({"ssh_key": name})).await.is_err());
        let settings = json!({"ssh_key": name, "ssh_config_file": agent.config(&sshd)});
        sshd.connect(settings.clone()).await.unwrap();

        std::fs::write(
            sshd.path("client"),
            "IdentityAgent none\nCertificateFile moved\n",
        )
        .unwrap();
        sshd.connect(settings).await.unwrap();
    }
}

#[needs("sshd")]
#[tokio::test]
async fn public_key_file_selects_a_key_of_the_agent() {
    let sshd = Sshd::start();
    let agent = Agent::start(&sshd);
    let settings = json!({"ssh_key": "id.pub", "ssh_config_file": agent.config(&sshd)});
    let error = sshd.connect(settings.clone()).await.err().unwrap();
    assert!(error.message.contains("is a public key"), "{error}");
    agent.add("id", &sshd);
    sshd.connect(settings).await.unwrap();
}

#[needs("sshd")]
#[tokio::test]
async fn login_continues_after_max_auth_tries() {
    let sshd = Sshd::with("MaxAuthTries 2");
    let agent = Agent::start(&sshd);
    for name in ["a", "b", "c", "d"] {
        keygen(&sshd.path(name), "ed25519", "");
        agent.add(name, &sshd);
    }
    agent.add("id", &sshd);
    let socket = sshd.path("agent");
    let text = format!("IdentityAgent {}\nIdentityFile a\n", socket.display());
    std::fs::write(sshd.path("client"), &text).unwrap();
    let settings = json!({"ssh_key": null, "ssh_config_file": "client"});
    sshd.connect(settings.clone()).await.unwrap();

    std::fs::write(sshd.path("client"), text + "IdentitiesOnly yes\n").unwrap();
    let error = sshd.connect(settings).await.err().unwrap();
    assert!(!error.message.contains("of the agent"), "{error}");
}

#[needs("sshd")]
#[tokio::test]
async fn configured_credentials_come_before_the_keys_of_the_agent() {
    let sshd = Sshd::start();
    let agent = Agent::start(&sshd);
    keygen(&sshd.path("wrong"), "ed25519", "");
    ssh_keygen(
        sshd.directory.path(),
        "-t ed25519 -N '' -C unrelated -f unrelated",
    );
    agent.add("unrelated", &sshd);
    let settings =
        json!({"ssh_key": "wrong", "password": "no", "ssh_config_file": agent.config(&sshd)});
    let message = sshd.connect(settings).await.err().unwrap().message;
    let order = ["/wrong", "the password", "key unrelated"].map(|text| message.find(text).unwrap());
    assert!(order.is_sorted(), "{message}");
}

#[needs("sshd")]
#[tokio::test]
async fn server_may_require_two_keys() {
    let sshd = Sshd::with("AuthenticationMethods publickey,publickey");
    let error = sshd.connect(json!({})).await.err().unwrap();
    assert!(
        error.message.contains("is accepted, but not enough"),
        "{error}"
    );
    keygen(&sshd.path("second"), "ed25519", "");
    sshd.authorize("second");
    sshd.connect(json!({"ssh_key": ["id", "second"]}))
        .await
        .unwrap();
}

#[needs("sshd")]
#[tokio::test]
async fn jump_host_of_the_client_configuration_uses_its_own_key() {
    let jump = Sshd::start();
    let sshd = Sshd::start();
    let text = format!(
        "Host web\nProxyJump jump\nHost jump\nPort {}\nIdentityFile {}\n\
         Host *\nHostName 127.0.0.1\nUser {}\nIdentityAgent none\n",
        jump.port,
        jump.path("id").display(),
        user()
    );
    std::fs::write(sshd.path("client"), text).unwrap();
    let settings = json!({"hostname": "web", "ssh_config_file": "client"});
    assert_eq!(sshd.notes_of_login(settings).await, "");
}

#[needs("sshd")]
#[tokio::test]
async fn client_configuration_sets_variables_and_the_source_address() {
    let sshd = Sshd::with("AcceptEnv GREETING CARGO_PKG_NAME");
    let text = "SetEnv GREETING=\"a b\"\nSendEnv CARGO_PKG_N*\nBindAddress 127.0.0.7\n";
    std::fs::write(sshd.path("client"), text).unwrap();
    let connection = sshd
        .connect(json!({"ssh_config_file": "client"}))
        .await
        .unwrap();
    let printed = answer(
        &*connection,
        "echo \"$GREETING,$CARGO_PKG_NAME,${SSH_CLIENT%% *}\"",
    )
    .await;
    let name = std::env::var("CARGO_PKG_NAME").unwrap_or_default();
    assert_eq!(printed, format!("a b,{name},127.0.0.7"));
}

#[needs("sshd")]
#[test]
fn unsupported_ways_to_log_in_are_warnings() {
    let sshd = Sshd::start();
    ssh_keygen(sshd.directory.path(), "-t ed25519 -a 1 -N secret -f locked");
    let dsa = "-----BEGIN DSA PRIVATE KEY-----\n-----END DSA PRIVATE KEY-----\n";
    std::fs::write(sshd.path("dsa"), dsa).unwrap();
    for (key, client, expected) in [
        ("id", "IdentityAgent none", None),
        ("locked", "IdentityAgent /agent", None),
        ("locked", "IdentityAgent none", Some("has a passphrase")),
        ("dsa", "", Some("is not an ed25519, ECDSA or RSA key")),
        ("id", "HostbasedAuthentication yes", Some("has no effect")),
    ] {
        std::fs::write(sshd.path("client"), client).unwrap();
        let settings = json!({"ssh_key": key, "ssh_config_file": "client"});
        let warnings = Ssh::default().warnings(&context(settings, sshd.directory.path()));
        match expected {
            Some(text) => assert!(warnings[0].message.contains(text), "{warnings:?}"),
            None => assert!(warnings.is_empty(), "{warnings:?}"),
        }
    }
}
