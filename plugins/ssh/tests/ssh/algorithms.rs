//! Servers that allow only some algorithms.

use banquet_test_kit::needs;
use serde_json::json;

use crate::server::{Sshd, ssh_keygen};

/// The warning of a login to a server with `restriction`; empty if there is none.
async fn warning(restriction: &str) -> String {
    Sshd::with(restriction).notes_of_login(json!({})).await
}

#[needs("sshd")]
#[tokio::test]
async fn current_algorithms_give_no_warning() {
    for restriction in [
        "KexAlgorithms ecdh-sha2-nistp256",
        "KexAlgorithms ecdh-sha2-nistp384",
        "KexAlgorithms ecdh-sha2-nistp521",
        "KexAlgorithms diffie-hellman-group14-sha1,diffie-hellman-group14-sha256",
        "Ciphers aes128-cbc,aes128-ctr\nMACs hmac-sha1,hmac-sha2-256",
        // A cipher with its own authentication does not use the MAC.
        "MACs hmac-sha1",
    ] {
        let warning = warning(restriction).await;
        assert_eq!(warning, "", "{restriction}");
    }
}

#[needs("sshd")]
#[tokio::test]
async fn old_algorithms_work_with_a_warning() {
    for restriction in [
        "KexAlgorithms diffie-hellman-group14-sha1",
        "KexAlgorithms diffie-hellman-group1-sha1",
        "KexAlgorithms diffie-hellman-group-exchange-sha1",
        "Ciphers aes256-cbc",
        "Ciphers aes128-ctr\nMACs hmac-sha1",
        "Ciphers aes128-ctr\nMACs hmac-sha1-etm@openssh.com",
    ] {
        let warning = warning(restriction).await;
        let (_, name) = restriction.rsplit_once(' ').unwrap();
        assert!(
            warning.ends_with(&format!("weak algorithms: {name}")),
            "{warning}"
        );
    }
}

#[needs("sshd")]
#[tokio::test]
async fn every_type_of_host_key_works() {
    let keys = Sshd::start();
    let directory = keys.directory.path();
    ssh_keygen(directory, "-t rsa -b 2048 -N '' -f rsa");
    ssh_keygen(directory, "-t ecdsa -b 384 -N '' -f ecdsa");
    ssh_keygen(directory, "-s id -h -I host ecdsa.pub");
    let directory = directory.display();
    for algorithm in [
        "ecdsa-sha2-nistp384",
        "ecdsa-sha2-nistp384-cert-v01@openssh.com",
        "rsa-sha2-256",
        "ssh-rsa",
    ] {
        let config = format!(
            "HostKey {directory}/rsa\nHostKey {directory}/ecdsa\n\
             HostCertificate {directory}/ecdsa-cert.pub\nHostKeyAlgorithms {algorithm}"
        );
        let warning = warning(&config).await;
        assert_eq!(warning.is_empty(), algorithm != "ssh-rsa", "{warning}");
    }
}

#[needs("sshd")]
#[tokio::test]
async fn rsa_key_signs_with_the_hash_that_the_server_accepts() {
    let keys = Sshd::start();
    ssh_keygen(keys.directory.path(), "-t rsa -b 2048 -N '' -f rsa");
    for algorithm in ["rsa-sha2-256", "ssh-rsa"] {
        let sshd = Sshd::with(&format!("PubkeyAcceptedAlgorithms {algorithm}"));
        std::fs::copy(keys.path("rsa.pub"), sshd.path("authorized")).unwrap();
        let warning = sshd
            .notes_of_login(json!({"ssh_key": keys.path("rsa")}))
            .await;
        assert_eq!(
            warning.contains("ssh-rsa"),
            algorithm == "ssh-rsa",
            "{warning}"
        );
    }
}
