//! Which servers are trusted, and how the client proves who it is.

use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use banquet_sdk::{Error, ErrorKind, PortStream, Result};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{self, WebPkiSupportedAlgorithms};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::{ClientConfig, DigitallySignedStruct, RootCertStore, SignatureScheme};
use tokio_rustls::TlsConnector;

/// Settings of TLS. Files have the format PEM, and are read at the first connection that needs them.
#[derive(Debug, Default)]
pub struct Tls {
    /// Accepts any certificate.
    pub insecure: bool,
    /// The trusted authorities; none: those of the system, or of `SSL_CERT_FILE`.
    pub authorities: Option<PathBuf>,
    /// The certificate of the client, and its private key.
    pub client: Option<(PathBuf, PathBuf)>,
    loaded: OnceLock<Result<Arc<ClientConfig>>>,
}

impl Tls {
    /// The encrypted stream, and the certificate of the server.
    pub(super) async fn connect(
        &self,
        host: &str,
        stream: Box<dyn PortStream>,
    ) -> Result<(Box<dyn PortStream>, Option<Vec<u8>>)> {
        let config = self
            .loaded
            .get_or_init(|| self.load().map(Arc::new))
            .clone()?;
        let name = ServerName::try_from(host.to_owned()).map_err(wrong)?;
        let stream = TlsConnector::from(config)
            .connect(name, stream)
            .await
            .map_err(
                |error| match error.get_ref().and_then(|it| it.downcast_ref()) {
                    Some(rustls::Error::InvalidCertificate(why)) => {
                        wrong(format!("its certificate is not trusted: {why}"))
                    }
                    _ => Error::machine(format!("TLS: {error}")),
                },
            )?;
        let chain = stream.get_ref().1.peer_certificates().unwrap_or_default();
        let certificate = chain.first().map(|it| it.to_vec());
        Ok((Box::new(stream), certificate))
    }

    fn load(&self) -> Result<ClientConfig> {
        let provider = Arc::new(crypto::ring::default_provider());
        let any = AnyCertificate(provider.signature_verification_algorithms);
        let builder = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .map_err(wrong)?;
        let builder = if self.insecure {
            builder
                .dangerous()
                .with_custom_certificate_verifier(Arc::new(any))
        } else {
            let mut roots = RootCertStore::empty();
            roots.add_parsable_certificates(match &self.authorities {
                Some(file) => certificates(file)?,
                None => rustls_native_certs::load_native_certs().certs,
            });
            builder.with_root_certificates(roots)
        };
        let Some((certificate, key)) = &self.client else {
            return Ok(builder.with_no_client_auth());
        };
        let key = PrivateKeyDer::from_pem_file(key)
            .map_err(|error| wrong(error).while_doing(key.display()))?;
        builder
            .with_client_auth_cert(certificates(certificate)?, key)
            .map_err(wrong)
    }
}

fn certificates(file: &Path) -> Result<Vec<CertificateDer<'static>>> {
    let read = CertificateDer::pem_file_iter(file).and_then(Iterator::collect);
    read.map_err(|error| wrong(error).while_doing(file.display()))
}

fn wrong(error: impl std::fmt::Display) -> Error {
    Error::new(ErrorKind::Config, error.to_string())
}

/// Still checks that the server has the key of its certificate: channel binding relies on that.
#[derive(Debug)]
struct AnyCertificate(WebPkiSupportedAlgorithms);

impl ServerCertVerifier for AnyCertificate {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        crypto::verify_tls12_signature(message, certificate, signature, &self.0)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        crypto::verify_tls13_signature(message, certificate, signature, &self.0)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_schemes()
    }
}
