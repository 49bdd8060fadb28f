//! NTLMv2 with sealing and channel binding. Numbers of sections are those of MS-NLMP.

use std::time::UNIX_EPOCH;

use hmac::{Hmac, KeyInit, Mac};
use md4::Md4;
use md5::{Digest, Md5};
use rc4::{Rc4, StreamCipher};
use sha2::{Sha256, Sha384, Sha512};

/// Unicode, signing, sealing, extended session security, 128 bits, key exchange (2.2.2.5).
const REQUIRED: u32 = 0x6008_0031;
/// Also: target, NTLM, always sign, version, 56 bits.
const FLAGS: u32 = REQUIRED | 0x8200_8204;
const VERSION: [u8; 8] = [0, 0, 0, 0, 0, 0, 0, 15];
/// Where the third message has its integrity code. Its fields follow.
const MIC: std::ops::Range<usize> = 72..88;

/// Ids of attributes (2.2.2.1).
const END: u16 = 0;
const OPTIONS: u16 = 6;
const TIMESTAMP: u16 = 7;
const SERVICE: u16 = 9;
const BINDINGS: u16 = 10;

type Key = [u8; 16];

pub struct Login<'a> {
    pub domain: &'a str,
    pub user: &'a str,
    pub password: &'a str,
    pub host: &'a str,
    /// The server's certificate in DER, if the connection has TLS.
    pub certificate: Option<&'a [u8]>,
}

/// The first message.
pub fn negotiate() -> Vec<u8> {
    let empty_field = [0, 0, 0, 0, 40, 0, 0, 0];
    [
        &b"NTLMSSP\0\x01\0\0\0"[..],
        &FLAGS.to_le_bytes(),
        &empty_field,
        &empty_field,
        &VERSION,
    ]
    .concat()
}

impl Login<'_> {
    /// The third message, and the session that begins with it. None if `challenge` is malformed, or
    /// offers only weaker protection.
    pub fn answer(&self, challenge: &[u8]) -> Option<(Vec<u8>, Session)> {
        let flags = u32::from_le_bytes(at(challenge, 20)?) & FLAGS;
        if !challenge.starts_with(b"NTLMSSP\0\x02") || flags & REQUIRED != REQUIRED {
            return None;
        }
        let offset = u32::from_le_bytes(at(challenge, 44)?) as usize;
        let (attributes, time) = self.attributes(challenge.get(offset..)?)?;
        let (response, base_key) =
            self.response(at(challenge, 24)?, rand::random(), time, &attributes);
        let session_key: Key = rand::random();
        let mut encrypted_key = session_key;
        cipher(&base_key).apply_keystream(&mut encrypted_key);

        let fields: [&[u8]; 6] = [
            &[0; 24],
            &response,
            &utf16(self.domain),
            &utf16(self.user),
            &[],
            &encrypted_key,
        ];
        let mut message = b"NTLMSSP\0\x03\0\0\0".to_vec();
        let mut offset = MIC.end as u32;
        for field in fields {
            let length = u16::try_from(field.len()).ok()?;
            message.extend(length.to_le_bytes().repeat(2));
            message.extend(offset.to_le_bytes());
            offset += u32::from(length);
        }
        message.extend(
            [
                &flags.to_le_bytes()[..],
                &VERSION,
                &[0; 16],
                &fields.concat(),
            ]
            .concat(),
        );
        let mic = hmac(&session_key, &[&negotiate(), challenge, &message]);
        message[MIC].copy_from_slice(&mic);
        Some((message, Session::new(&session_key)))
    }

    /// The server's attributes with those of the client, and the time for the response.
    fn attributes(&self, mut offered: &[u8]) -> Option<(Vec<u8>, [u8; 8])> {
        const SECONDS_1601_TO_1970: u64 = 11_644_473_600;
        const HAS_MIC: u32 = 2;
        let mut time = ((UNIX_EPOCH.elapsed().ok()?.as_secs() + SECONDS_1601_TO_1970) * 10_000_000)
            .to_le_bytes();
        let (mut all, mut options) = (Vec::new(), HAS_MIC);
        let mut add = |id: u16, value: &[u8]| {
            all.extend(
                [
                    &id.to_le_bytes(),
                    &(value.len() as u16).to_le_bytes(),
                    value,
                ]
                .concat(),
            );
        };
        loop {
            let (id, length) = (
                u16::from_le_bytes(at(offered, 0)?),
                u16::from_le_bytes(at(offered, 2)?),
            );
            let value;
            (value, offered) = offered[4..].split_at_checked(length.into())?;
            match id {
                END => break,
                // Only the client may say where it logs in: that stops a relay.
                SERVICE | BINDINGS => {}
                OPTIONS => options |= u32::from_le_bytes(at(value, 0)?),
                TIMESTAMP => {
                    time = at(value, 0)?;
                    add(id, value);
                }
                _ => add(id, value),
            }
        }
        add(OPTIONS, &options.to_le_bytes());
        add(BINDINGS, &self.certificate.map(binding).unwrap_or_default());
        add(SERVICE, &utf16(&format!("HTTP/{}", self.host)));
        add(END, &[]);
        Some((all, time))
    }

    /// The response and the session base key (3.3.2).
    fn response(
        &self,
        server: [u8; 8],
        client: [u8; 8],
        time: [u8; 8],
        attributes: &[u8],
    ) -> (Vec<u8>, Key) {
        // Windows changes each letter into one letter: ß stays.
        let upper = |c: char| c.to_uppercase().to_string().parse().unwrap_or(c);
        let user: String = self.user.chars().map(upper).collect();
        let key = hmac(
            &Md4::digest(utf16(self.password)).into(),
            &[&utf16(&user), &utf16(self.domain)],
        );
        let blob = [
            &[1, 1, 0, 0, 0, 0, 0, 0][..],
            &time,
            &client,
            &[0; 4],
            attributes,
            &[0; 4],
        ]
        .concat();
        let proof = hmac(&key, &[&server, &blob]);
        ([&proof[..], &blob].concat(), hmac(&key, &[&proof]))
    }
}

/// Seals the messages of one connection. Each message depends on all before it.
pub struct Session {
    sent: Direction,
    received: Direction,
}

struct Direction {
    signing_key: Key,
    cipher: Rc4,
    sequence: u32,
}

impl Session {
    fn new(key: &Key) -> Self {
        let derive = |way, purpose| -> Key {
            Md5::new()
                .chain_update(key)
                .chain_update(format!(
                    "session key to {way} {purpose} key magic constant\0"
                ))
                .finalize()
                .into()
        };
        let direction = |way| Direction {
            signing_key: derive(way, "signing"),
            cipher: cipher(&derive(way, "sealing")),
            sequence: 0,
        };
        Self {
            sent: direction("client-to-server"),
            received: direction("server-to-client"),
        }
    }

    /// 16 bytes of signature, then the encrypted message (3.4.3).
    pub fn seal(&mut self, message: &[u8]) -> Vec<u8> {
        let mut encrypted = message.to_vec();
        self.sent.cipher.apply_keystream(&mut encrypted);
        [self.sent.sign(message), encrypted].concat()
    }

    /// None if the signature is wrong. The session is of no use then.
    pub fn unseal(&mut self, sealed: &[u8]) -> Option<Vec<u8>> {
        let (signature, encrypted) = sealed.split_at_checked(16)?;
        let mut message = encrypted.to_vec();
        self.received.cipher.apply_keystream(&mut message);
        (self.received.sign(&message) == signature).then_some(message)
    }
}

impl Direction {
    fn sign(&mut self, message: &[u8]) -> Vec<u8> {
        let sequence = self.sequence.to_le_bytes();
        self.sequence = self.sequence.wrapping_add(1);
        let checksum = &mut hmac(&self.signing_key, &[&sequence, message])[..8];
        self.cipher.apply_keystream(checksum);
        [&[1, 0, 0, 0], &*checksum, &sequence].concat()
    }
}

/// Binds the login to the certificate, by the hash of its signature, at least SHA-256 (RFC 5929).
fn binding(certificate: &[u8]) -> Key {
    const RSA: &[u8] = b"\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x01";
    const ECDSA: &[u8] = b"\x06\x08\x2a\x86\x48\xce\x3d\x04\x03";
    // The algorithm of the signature is the first object id in a certificate.
    let is = |family: &[u8], last| {
        certificate
            .windows(family.len() + 1)
            .take(64)
            .any(|it| it.split_last() == Some((&last, family)))
    };
    let hash = if is(RSA, 12) || is(ECDSA, 3) {
        Sha384::digest(certificate).to_vec()
    } else if is(RSA, 13) || is(ECDSA, 4) {
        Sha512::digest(certificate).to_vec()
    } else {
        Sha256::digest(certificate).to_vec()
    };
    let data = [b"tls-server-end-point:", &hash[..]].concat();
    Md5::digest([&[0; 16][..], &(data.len() as u32).to_le_bytes(), &data].concat()).into()
}

fn hmac(key: &Key, parts: &[&[u8]]) -> Key {
    let empty = Hmac::<Md5>::new_from_slice(key).expect("HMAC takes any key");
    parts
        .iter()
        .fold(empty, Mac::chain_update)
        .finalize()
        .into_bytes()
        .into()
}

fn cipher(key: &Key) -> Rc4 {
    Rc4::new_from_slice(key).expect("RC4 takes 16 bytes")
}

fn utf16(text: &str) -> Vec<u8> {
    text.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

fn at<const N: usize>(bytes: &[u8], offset: usize) -> Option<[u8; N]> {
    bytes.get(offset..)?.first_chunk().copied()
}

#[cfg(test)]
mod tests {
    use super::*;

    const EXAMPLE: Login<'_> = Login {
        domain: "Domain",
        user: "User",
        password: "Password",
        host: "Server",
        certificate: None,
    };

    #[test]
    fn the_response_is_that_of_section_4_2_4() {
        let attributes = utf16("\x02\x0cDomain\x01\x0cServer\0\0");
        let (response, key) = EXAMPLE.response(
            0x0123_4567_89ab_cdef_u64.to_be_bytes(),
            [0xaa; 8],
            [0; 8],
            &attributes,
        );
        assert_eq!(
            hex::encode(&response[..16]),
            "68cd0ab851e51c96aabc927bebef6a1c"
        );
        assert_eq!(hex::encode(key), "8de40ccadbc14a82f15cb0ad0de95ca3");
    }

    #[test]
    fn the_seal_is_that_of_section_4_2_4_4() {
        let sealed = Session::new(&[0x55; 16]).seal(&utf16("Plaintext"));
        assert_eq!(
            hex::encode(&sealed[..16]),
            "010000007fb38ec5c55d497600000000"
        );
        assert_eq!(
            hex::encode(&sealed[16..]),
            "54e50165bf1936dc996020c1811b0f06fb5f"
        );
    }

    #[test]
    fn a_changed_message_is_refused() {
        let Session { sent, received } = Session::new(&[1; 16]);
        let mut sealed = Session {
            sent: received,
            received: sent,
        }
        .seal(b"exit 1");
        assert_eq!(Session::new(&[1; 16]).unseal(&sealed).unwrap(), b"exit 1");
        sealed[21] ^= 1;
        assert_eq!(Session::new(&[1; 16]).unseal(&sealed), None);
    }

    #[test]
    fn a_short_or_weak_challenge_is_refused() {
        let mut challenge = [
            &b"NTLMSSP\0\x02"[..],
            &[0; 11],
            &FLAGS.to_le_bytes(),
            &[0; 20],
            &[48],
            &[0; 7],
        ]
        .concat();
        assert!(EXAMPLE.answer(&challenge).is_some());
        assert!((0..challenge.len()).all(|length| EXAMPLE.answer(&challenge[..length]).is_none()));
        challenge[20] ^= 0x20;
        assert!(EXAMPLE.answer(&challenge).is_none());
    }
}
