//! Which servers are trusted, and how the client proves who it is.

use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use banquet_sdk::{Error, ErrorKind, PortStream, Result};
use futures::future::BoxFuture;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{self, WebPkiSupportedAlgorithms};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::{
    AlertDescription, CertificateError, ClientConfig, DigitallySignedStruct, OtherError,
    RootCertStore, SignatureScheme,
};
use tokio_rustls::TlsConnector;

use super::authorities::Authorities;
use super::legacy_certificate;

const INCOMPATIBLE: &str =
    "the server has no TLS version or cipher suite in common with the kitchen";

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
    /// Whether a connection failed with `error` because the server accepts none of the offered
    /// versions or cipher suites.
    pub fn is_incompatible(error: &Error) -> bool {
        error.message.contains(INCOMPATIBLE)
    }

    /// Reads the files now, so that the first connection does not wait for them or fail because of them.
    pub fn preload(&self) -> Result<()> {
        self.config().map(drop)
    }

    fn config(&self) -> Result<Arc<ClientConfig>> {
        self.loaded
            .get_or_init(|| self.load().map(Arc::new))
            .clone()
    }

    /// Starts TLS with the server `host` on `stream`. A certificate that is not trusted is an error of
    /// the configuration.
    pub fn encrypt<'a>(
        &'a self,
        host: &'a str,
        stream: Box<dyn PortStream>,
    ) -> BoxFuture<'a, Result<Box<dyn PortStream>>> {
        Box::pin(async move {
            let (stream, _certificate) = self.connect(host, stream).await?;
            Ok(stream)
        })
    }

    /// The encrypted stream, and the certificate of the server.
    pub(super) async fn connect(
        &self,
        host: &str,
        stream: Box<dyn PortStream>,
    ) -> Result<(Box<dyn PortStream>, Option<Vec<u8>>)> {
        let config = self.config()?;
        let name = ServerName::try_from(host.to_owned()).map_err(wrong)?;
        let stream = TlsConnector::from(config)
            .connect(name, stream)
            .await
            .map_err(|error| explain_handshake(&error))?;
        let chain = stream.get_ref().1.peer_certificates().unwrap_or_default();
        let certificate = chain.first().map(|it| it.to_vec());
        Ok((Box::new(stream), certificate))
    }

    fn load(&self) -> Result<ClientConfig> {
        let provider = Arc::new(crypto::ring::default_provider());
        let any = AnyCertificate(provider.signature_verification_algorithms);
        let builder = ClientConfig::builder_with_provider(provider.clone())
            .with_safe_default_protocol_versions()
            .map_err(wrong)?;
        let builder = if self.insecure {
            builder
                .dangerous()
                .with_custom_certificate_verifier(Arc::new(any))
        } else if let Some(file) = &self.authorities {
            let verifier = Authorities::new(certificates(file)?, provider)
                .map_err(|error| wrong(error).while_doing(file.display()))?;
            builder
                .dangerous()
                .with_custom_certificate_verifier(Arc::new(verifier))
        } else {
            let mut roots = RootCertStore::empty();
            roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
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

fn explain_handshake(error: &std::io::Error) -> Error {
    use AlertDescription::{HandshakeFailure, InsufficientSecurity, ProtocolVersion};
    use rustls::Error::{AlertReceived, InvalidCertificate, PeerIncompatible};
    let incompatible = format!(
        "TLS: {error}: {INCOMPATIBLE}, which needs TLS 1.2 or 1.3 with ECDHE and AES-GCM or ChaCha20 \
         (not RSA key exchange, DHE or CBC)"
    );
    match error.get_ref().and_then(|it| it.downcast_ref()) {
        Some(InvalidCertificate(CertificateError::Other(why))) => {
            wrong(format!("its certificate is not trusted: {why}"))
        }
        Some(InvalidCertificate(why)) => wrong(format!("its certificate is not trusted: {why}")),
        // TLS 1.2 has one alert for both causes.
        Some(AlertReceived(HandshakeFailure)) => Error::machine(format!(
            "{incompatible}, or it requires a client certificate"
        )),
        Some(AlertReceived(InsufficientSecurity | ProtocolVersion) | PeerIncompatible(_)) => {
            Error::machine(incompatible)
        }
        _ => Error::machine(format!("TLS: {error}")),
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

impl AnyCertificate {
    /// Tries the first `max_algorithms` that rustls has for the scheme of `signed`.
    fn verify_legacy(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
        max_algorithms: usize,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        let of_scheme = self.0.mapping.iter().filter(|it| it.0 == signed.scheme);
        let algorithms =
            Vec::from_iter(of_scheme.flat_map(|it| it.1).copied().take(max_algorithms));
        legacy_certificate::verify_signature(
            certificate,
            &algorithms,
            signed.scheme,
            message,
            signed.signature(),
        )
        .map_err(|why| CertificateError::Other(OtherError(Arc::new(std::io::Error::other(why)))))?;
        Ok(HandshakeSignatureValid::assertion())
    }
}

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
        match crypto::verify_tls12_signature(message, certificate, signature, &self.0) {
            Err(rustls::Error::InvalidCertificate(_)) => {
                self.verify_legacy(message, certificate, signature, usize::MAX)
            }
            result => result,
        }
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        match crypto::verify_tls13_signature(message, certificate, signature, &self.0) {
            // In TLS 1.3 a scheme also fixes the curve, which is that of its first algorithm.
            Err(rustls::Error::InvalidCertificate(_)) => {
                self.verify_legacy(message, certificate, signature, 1)
            }
            result => result,
        }
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_schemes()
    }
}
