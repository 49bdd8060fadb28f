//! Old certificates and cipher suites. `openssl s_server` stands in for the controller.

use std::process::Stdio;

use banquet_system::process;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use sha2::{Digest, Sha256};
use tokio::io::{AsyncBufReadExt, BufReader};

use super::*;

const LIMIT: Duration = Duration::from_secs(60);
const EC: &str = "ec -pkeyopt ec_paramgen_curve:P-256";

struct Certificate {
    directory: tempfile::TempDir,
    der: CertificateDer<'static>,
}

impl Certificate {
    async fn new(key: &str, version: u8) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let request = format!("openssl req -newkey {key} -nodes -subj /CN=bmc -keyout key");
        let line = match version {
            // OpenSSL before 3.2 lacks the option, and writes version 1 if there is no extension.
            1 => format!(
                "{request} -config /dev/null -x509v1 -out cert || ({request} -out csr && openssl x509 -req -in csr -signkey key -out cert)"
            ),
            _ => format!("{request} -x509 -out cert"),
        };
        let mut command = process::shell(&[], &line);
        command.current_dir(&directory);
        timeout(LIMIT, process::capture(command))
            .await
            .unwrap()
            .unwrap();
        let der = CertificateDer::from_pem_file(directory.path().join("cert")).unwrap();
        Self { directory, der }
    }

    fn fingerprint(&self) -> String {
        hex::encode(Sha256::digest(&self.der))
    }

    async fn connect_to_openssl(&self, options: &str, pin: Option<String>) -> Result<()> {
        let arguments =
            "s_server -www -accept 127.0.0.1:0 -cert cert -key key -cipher ALL:@SECLEVEL=0";
        let mut server = tokio::process::Command::new("openssl")
            .args(arguments.split(' ').chain(options.split(' ')))
            .current_dir(&self.directory)
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .kill_on_drop(true)
            .spawn()
            .unwrap();
        let mut lines = BufReader::new(server.stdout.take().unwrap()).lines();
        while let Some(line) = timeout(LIMIT, lines.next_line()).await.unwrap().unwrap() {
            if let Some(address) = line.strip_prefix("ACCEPT ") {
                return connect(address, pin).await;
            }
        }
        panic!("openssl does not start with {options}");
    }
}

async fn connect(address: &str, pin: Option<String>) -> Result<()> {
    let url = format!("https://{address}");
    let bmc = json!({"url": url, "username": "lab", "password": "right", "fingerprint": pin});
    let cx = Context::for_tests(Identity::for_tests(), ".".into(), Section::default());
    let connector = connector::Connector::new(
        &cx,
        url.parse().unwrap(),
        &lenient::from_value(bmc).unwrap(),
        LIMIT,
    )?;
    connector.connect().await.map(drop)
}

#[banquet_test_kit::needs("openssl")]
#[tokio::test]
async fn old_certificates_work_only_with_their_fingerprint() {
    for (key, version) in [("rsa:1024", 3), ("rsa:1024", 1), ("rsa:2048", 1), (EC, 1)] {
        let certificate = Certificate::new(key, version).await;
        let pin = certificate.fingerprint();
        for options in [
            "-tls1_3",
            "-tls1_2",
            "-tls1_2 -sigalgs RSA+SHA384:ECDSA+SHA384",
        ] {
            let result = certificate
                .connect_to_openssl(options, Some(pin.clone()))
                .await;
            assert!(result.is_ok(), "{key}, {version}, {options}: {result:?}");
        }
        let error = certificate
            .connect_to_openssl("-tls1_2", None)
            .await
            .unwrap_err();
        assert!(error.hints[0].contains(&pin), "{error:?}");
        let error = certificate
            .connect_to_openssl("-tls1_2", Some("ab".repeat(32)))
            .await
            .unwrap_err();
        assert!(error.message.contains("another fingerprint"), "{error}");
    }
}

#[banquet_test_kit::needs("openssl")]
#[tokio::test]
async fn unusable_tls_is_final_and_has_a_reason_and_a_way_out() {
    for (key, options, reason) in [
        ("rsa:2048", "-tls1_2 -cipher kRSA", "RSA key exchange"),
        ("rsa:2048", "-tls1", "needs TLS 1.2"),
        ("rsa:768", "-tls1_2", "its RSA key has 768 bits"),
    ] {
        let certificate = Certificate::new(key, 3).await;
        for pin in [None, Some(certificate.fingerprint())] {
            let error = certificate
                .connect_to_openssl(options, pin)
                .await
                .unwrap_err();
            assert!(error.message.contains(reason) && !error.lost, "{error}");
            assert!(error.hints[0].contains("ipmi://"), "{error:?}");
        }
    }
}

#[banquet_test_kit::needs("openssl")]
#[tokio::test]
async fn a_pinned_certificate_is_refused_from_a_server_without_its_key() {
    for (key, version, other_key) in [
        ("rsa:1024", 3, "rsa:2048"),
        ("rsa:2048", 1, "rsa:2048"),
        (EC, 1, EC),
        (EC, 3, EC),
    ] {
        let (pinned, other) = (
            Certificate::new(key, version).await,
            Certificate::new(other_key, 3).await,
        );
        for protocol in rustls::ALL_VERSIONS {
            let provider = Arc::new(rustls::crypto::ring::default_provider());
            let key = PrivateKeyDer::from_pem_file(other.directory.path().join("key")).unwrap();
            let key = provider.key_provider.load_private_key(key).unwrap();
            let pair = SingleCertAndKey::from(CertifiedKey::new(vec![pinned.der.clone()], key));
            let config = rustls::ServerConfig::builder_with_provider(provider)
                .with_protocol_versions(&[protocol])
                .unwrap()
                .with_no_client_auth()
                .with_cert_resolver(Arc::new(pair));
            let acceptor = tokio_rustls::TlsAcceptor::from(Arc::new(config));
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            let address = listener.local_addr().unwrap().to_string();
            tokio::spawn(async move {
                while let Ok((stream, _)) = listener.accept().await {
                    tokio::spawn(acceptor.accept(stream));
                }
            });
            let error = connect(&address, Some(pinned.fingerprint()))
                .await
                .unwrap_err();
            assert!(error.message.contains("not signed with its key"), "{error}");
        }
    }
}
