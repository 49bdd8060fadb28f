//! Verifies a server against the user's file of authorities.

use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{VerifierBuilderError, WebPkiServerVerifier, verify_server_name};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};

/// Like curl, it also accepts a server whose own certificate is in the file and is marked as an
/// authority. `openssl req -x509` makes such certificates, and rustls alone refuses them.
#[derive(Debug)]
pub(super) struct Authorities {
    listed: Vec<CertificateDer<'static>>,
    standard: Arc<WebPkiServerVerifier>,
}

impl Authorities {
    pub fn new(
        listed: Vec<CertificateDer<'static>>,
        provider: Arc<CryptoProvider>,
    ) -> Result<Self, VerifierBuilderError> {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(listed.iter().cloned());
        let standard =
            WebPkiServerVerifier::builder_with_provider(roots.into(), provider).build()?;
        Ok(Self { listed, standard })
    }
}

impl ServerCertVerifier for Authorities {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        match self
            .standard
            .verify_server_cert(certificate, chain, name, ocsp, now)
        {
            // webpki reports this only after it has checked the period of validity.
            Err(Error::InvalidCertificate(CertificateError::Other(why)))
                if why.0.downcast_ref() == Some(&webpki::Error::CaUsedAsEndEntity) =>
            {
                if !self.listed.contains(certificate) {
                    return Err(CertificateError::UnknownIssuer.into());
                }
                verify_server_name(&certificate.try_into()?, name)?;
                Ok(ServerCertVerified::assertion())
            }
            result => result,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.standard.verify_tls12_signature(message, leaf, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.standard.verify_tls13_signature(message, leaf, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.standard.supported_verify_schemes()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use rustls::pki_types::pem::PemObject;

    use super::*;

    /// Self-signed for `lab`, with CA:TRUE, and valid during most of 2027.
    const CERTIFICATE: &str = "\
-----BEGIN CERTIFICATE-----
MIIBQDCB86ADAgECAhQcjNY/bkORq4azwgdYmuf6AUdp6DAFBgMrZXAwDjEMMAoG
A1UEAwwDbGFiMB4XDTI2MTIzMTExMDUzN1oXDTI3MTIzMDExMDUzN1owDjEMMAoG
A1UEAwwDbGFiMCowBQYDK2VwAyEAnsf7iuydDybGuPsqqPHJ0ixGFNOf5MlsEWOs
UihLoYijYzBhMB0GA1UdDgQWBBT2itdkm/GF0nMQ7R39DSFK3v9gJzAfBgNVHSME
GDAWgBT2itdkm/GF0nMQ7R39DSFK3v9gJzAPBgNVHRMBAf8EBTADAQH/MA4GA1Ud
EQQHMAWCA2xhYjAFBgMrZXADQQBQFiGVU12C18gUOclC7LwfsM8leq6bx/K4H63u
/mFjovfmMOrn/klCL68vFAqkSbL8sK+3PscJ+UKtvl2hUPsD
-----END CERTIFICATE-----
";

    #[test]
    fn listed_certificate_needs_the_right_name_and_time() {
        let certificate = CertificateDer::from_pem_slice(CERTIFICATE.as_bytes()).unwrap();
        let provider = rustls::crypto::ring::default_provider();
        let verifier = Authorities::new(vec![certificate.clone()], provider.into()).unwrap();
        for (name, seconds, expected) in [
            ("lab", 1_810_000_000, true),
            ("other", 1_810_000_000, false),
            ("lab", 1_700_000_000, false),
            ("lab", 1_900_000_000, false),
        ] {
            let now = UnixTime::since_unix_epoch(Duration::from_secs(seconds));
            let result =
                verifier.verify_server_cert(&certificate, &[], &name.try_into().unwrap(), &[], now);
            assert_eq!(result.is_ok(), expected, "{name} at {seconds}");
        }
    }
}
