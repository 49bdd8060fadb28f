//! The algorithms that the client offers. The server must pick the first one of each list that it
//! has (RFC 4253, 7.1), so an old algorithm is used only if it has nothing better.

use russh::keys::{Algorithm, PublicKey};
use russh::{AlgorithmKind, Names, Preferred, cipher, compression, kex, mac};

/// A group exchange comes last because the server may choose a large, slow group.
const KEY_EXCHANGES: [kex::Name; 12] = [
    kex::MLKEM768X25519_SHA256,
    kex::CURVE25519,
    kex::CURVE25519_PRE_RFC_8731,
    kex::ECDH_SHA2_NISTP256,
    kex::ECDH_SHA2_NISTP384,
    kex::ECDH_SHA2_NISTP521,
    kex::DH_G16_SHA512,
    kex::DH_G15_SHA512,
    kex::DH_G14_SHA256,
    kex::DH_G17_SHA512,
    kex::DH_G18_SHA512,
    kex::DH_GEX_SHA256,
];
const OLD_KEY_EXCHANGES: [kex::Name; 3] = [kex::DH_G14_SHA1, kex::DH_GEX_SHA1, kex::DH_G1_SHA1];
const EXTENSIONS: [kex::Name; 2] = [
    kex::EXTENSION_SUPPORT_AS_CLIENT,
    kex::EXTENSION_OPENSSH_STRICT_KEX_AS_CLIENT,
];

/// These need no MAC. AES comes first because processors have instructions for it.
const AEAD_CIPHERS: [cipher::Name; 3] = [
    cipher::AES_128_GCM,
    cipher::AES_256_GCM,
    cipher::CHACHA20_POLY1305,
];
const CIPHERS: [cipher::Name; 3] = [
    cipher::AES_256_CTR,
    cipher::AES_192_CTR,
    cipher::AES_128_CTR,
];
const OLD_CIPHERS: [cipher::Name; 3] = [
    cipher::AES_256_CBC,
    cipher::AES_192_CBC,
    cipher::AES_128_CBC,
];

const MACS: [mac::Name; 4] = [
    mac::HMAC_SHA512_ETM,
    mac::HMAC_SHA256_ETM,
    mac::HMAC_SHA512,
    mac::HMAC_SHA256,
];
const OLD_MACS: [mac::Name; 2] = [mac::HMAC_SHA1_ETM, mac::HMAC_SHA1];

/// `ssh-rsa`, which signs with SHA-1.
const OLD_HOST_KEY: Algorithm = Algorithm::Rsa { hash: None };

/// The offer for a host whose keys in the known hosts file are `known_keys`.
pub(crate) fn offer(compress: bool, known_keys: &[PublicKey]) -> Preferred {
    let mut host_keys = Preferred::DEFAULT.key.into_owned();
    // A server with several keys must show one that can be checked.
    host_keys.sort_by_key(|algorithm| !known_keys.iter().any(|key| signs_with(key, algorithm)));
    let mut compressions = vec![compression::NONE];
    if compress {
        compressions.splice(..0, [compression::ZLIB_LEGACY, compression::ZLIB]);
    }
    Preferred {
        kex: [&KEY_EXCHANGES[..], &OLD_KEY_EXCHANGES, &EXTENSIONS]
            .concat()
            .into(),
        key: host_keys.into(),
        cipher: [AEAD_CIPHERS, CIPHERS, OLD_CIPHERS].concat().into(),
        mac: [&MACS[..], &OLD_MACS].concat().into(),
        compression: compressions.into(),
        ..Preferred::DEFAULT
    }
}

/// An RSA key signs with any hash.
fn signs_with(key: &PublicKey, algorithm: &Algorithm) -> bool {
    match (key.algorithm(), algorithm) {
        (Algorithm::Rsa { .. }, Algorithm::Rsa { .. }) => true,
        (own, other) => own == *other,
    }
}

/// The names of the negotiated algorithms that are no longer considered safe.
pub(crate) fn old_in_use(names: &Names) -> Vec<String> {
    let mut old = Vec::new();
    if OLD_KEY_EXCHANGES.contains(&names.kex) {
        old.push(names.kex.as_ref().to_owned());
    }
    if names.key == OLD_HOST_KEY {
        old.push(names.key.to_string());
    }
    if OLD_CIPHERS.contains(&names.cipher) {
        old.push(names.cipher.as_ref().to_owned());
    }
    if !AEAD_CIPHERS.contains(&names.cipher) {
        let used = [names.client_mac, names.server_mac];
        let macs = OLD_MACS.iter().filter(|mac| used.contains(mac));
        old.extend(macs.map(|mac| mac.as_ref().to_owned()));
    }
    old
}

/// A message and a hint for a server that offers only `theirs`.
pub(crate) fn mismatch(kind: &AlgorithmKind, ours: &[String], theirs: &[String]) -> [String; 2] {
    let (noun, keyword) = match kind {
        AlgorithmKind::Kex => ("key exchange", "KexAlgorithms"),
        AlgorithmKind::Key => ("host key type", "HostKeyAlgorithms"),
        AlgorithmKind::Cipher => ("cipher", "Ciphers"),
        AlgorithmKind::Mac => ("MAC", "MACs"),
        AlgorithmKind::Compression => ("compression", "Compression"),
    };
    [
        format!(
            "no {noun} in common: the server offers {}",
            theirs.join(", ")
        ),
        format!(
            "Allow one of these with `{keyword}` in the server's sshd_config: {}.",
            ours.join(", ")
        ),
    ]
}
