//! Verifies the handshake signature of a server whose certificate rustls cannot use: X.509 version 1,
//! or an RSA key below 2048 bits. `tls` calls this only if no authority is checked, as with a pinned
//! certificate.

use rsa::pkcs1::DecodeRsaPublicKey;
use rsa::pkcs8::der::asn1::{AnyRef, BitStringRef};
use rsa::pkcs8::der::{Decode, SliceReader};
use rsa::traits::PublicKeyParts;
use rsa::{Pkcs1v15Sign, Pss, RsaPublicKey};
use rustls::pki_types::{CertificateDer, SignatureVerificationAlgorithm};
use rustls::{RootCertStore, SignatureScheme};
use sha2::{Digest, Sha256, Sha384, Sha512};

/// Shorter keys have been factored in public.
const MIN_RSA_BITS: u32 = 1024;

/// `algorithms` are those that the TLS version allows for `scheme`. The error is the reason for the user.
pub(super) fn verify_signature(
    certificate: &CertificateDer<'_>,
    algorithms: &[&dyn SignatureVerificationAlgorithm],
    scheme: SignatureScheme,
    message: &[u8],
    signature: &[u8],
) -> Result<(), String> {
    let (key_type, key) = read_public_key(certificate).ok_or("it is not valid X.509")?;
    let algorithm = algorithms
        .iter()
        .find(|it| *it.public_key_alg_id() == *key_type)
        .ok_or("its type of key is not supported")?;
    let is_valid = match RsaPublicKey::from_pkcs1_der(&key) {
        Ok(key) if key.n().bits() < MIN_RSA_BITS => {
            let bits = key.n().bits();
            return Err(format!(
                "its RSA key has {bits} bits, and the minimum is {MIN_RSA_BITS}"
            ));
        }
        Ok(key) => verify_rsa(&key, scheme, message, signature).is_ok(),
        Err(_) => algorithm.verify_signature(&key, message, signature).is_ok(),
    };
    is_valid
        .then_some(())
        .ok_or_else(|| "the handshake is not signed with its key".into())
}

/// Returns the algorithm identifier and the key.
fn read_public_key(certificate: &CertificateDer<'_>) -> Option<(Vec<u8>, Vec<u8>)> {
    // rustls parses version 1 only for authorities. This store is used for nothing else.
    let mut store = RootCertStore::empty();
    store.add(certificate.clone()).ok()?;
    let mut reader = SliceReader::new(&store.roots.first()?.subject_public_key_info).ok()?;
    let key_type = AnyRef::decode(&mut reader).ok()?;
    let key = BitStringRef::decode(&mut reader).ok()?;
    Some((key_type.value().into(), key.as_bytes()?.into()))
}

fn verify_rsa(
    key: &RsaPublicKey,
    scheme: SignatureScheme,
    message: &[u8],
    signature: &[u8],
) -> rsa::Result<()> {
    let (sha256, sha384, sha512) = (
        Sha256::digest(message),
        Sha384::digest(message),
        Sha512::digest(message),
    );
    match scheme {
        SignatureScheme::RSA_PKCS1_SHA256 => {
            key.verify(Pkcs1v15Sign::new::<Sha256>(), &sha256, signature)
        }
        SignatureScheme::RSA_PKCS1_SHA384 => {
            key.verify(Pkcs1v15Sign::new::<Sha384>(), &sha384, signature)
        }
        SignatureScheme::RSA_PKCS1_SHA512 => {
            key.verify(Pkcs1v15Sign::new::<Sha512>(), &sha512, signature)
        }
        SignatureScheme::RSA_PSS_SHA256 => key.verify(Pss::<Sha256>::new(), &sha256, signature),
        SignatureScheme::RSA_PSS_SHA384 => key.verify(Pss::<Sha384>::new(), &sha384, signature),
        SignatureScheme::RSA_PSS_SHA512 => key.verify(Pss::<Sha512>::new(), &sha512, signature),
        _ => Err(rsa::Error::Verification),
    }
}
