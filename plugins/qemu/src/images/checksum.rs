//! Checksums, and the lists in which distributions publish them.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use banquet_sdk::{Error, Result};
use sha2::{Digest, Sha256, Sha512};

use crate::store::files::{blocking, failed_to};

const SHA256_DIGITS: usize = 64;
const SHA512_DIGITS: usize = 128;

/// SHA-256 or SHA-512, in lower-case hexadecimal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Checksum(String);

impl Checksum {
    pub fn parse(text: &str) -> Option<Self> {
        let text = text.trim().to_ascii_lowercase();
        let digits = text.strip_prefix("sha256:").unwrap_or(&text);
        let is_valid = [SHA256_DIGITS, SHA512_DIGITS].contains(&digits.len())
            && digits.bytes().all(|it| it.is_ascii_hexdigit());
        is_valid.then(|| Self(digits.into()))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Fails unless `file` has this checksum. `origin` names it in the error.
    pub async fn verify(&self, file: &Path, origin: &str) -> Result<()> {
        let (opened, is_short) = (File::open(file)?, self.0.len() == SHA256_DIGITS);
        let hashing = move || {
            if is_short {
                hash::<Sha256>(opened)
            } else {
                hash::<Sha512>(opened)
            }
        };
        let found = blocking(hashing).await.map_err(failed_to("read", file))?;
        if found == self.0 {
            return Ok(());
        }
        let message = format!("{origin} has the checksum {found}, and not {}", self.0);
        Err(Error::machine(message).hint("The file is damaged, or it has been replaced."))
    }
}

fn hash<D: Digest>(mut file: File) -> io::Result<String> {
    let (mut hasher, mut buffer) = (D::new(), vec![0; 1 << 20]);
    loop {
        match file.read(&mut buffer)? {
            0 => return Ok(hex::encode(hasher.finalize())),
            length => hasher.update(&buffer[..length]),
        }
    }
}

/// The file names and checksums in lines of the form `SUM  NAME`, `SUM *NAME` or `SHA256 (NAME) = SUM`.
pub fn parse_list(text: &str) -> impl Iterator<Item = (&str, Checksum)> {
    text.lines().filter_map(|line| {
        let words: Vec<_> = line.split_whitespace().collect();
        let (name, sum) = match words[..] {
            [sum, name] => (name.trim_start_matches('*'), sum),
            [_, name, "=", sum] => (name.trim_matches(['(', ')']), sum),
            _ => return None,
        };
        Some((name, Checksum::parse(sum)?))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_of_gnu_and_bsd_tools_are_read_without_comments_and_signatures() {
        let (short, long) = ("Ab".repeat(32), "cd".repeat(64));
        let list = format!(
            "-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA256\n\n# a.qcow2: 5 bytes\n\
             SHA256 (a.qcow2) = {short}\r\n{long}  b.qcow2\n{short} *c.img\nabc  d.img\n"
        );
        let found: Vec<_> = parse_list(&list).map(|(name, sum)| (name, sum.0)).collect();
        let short = short.to_lowercase();
        assert_eq!(
            found,
            [
                ("a.qcow2", short.clone()),
                ("b.qcow2", long),
                ("c.img", short)
            ]
        );
    }
}
