//! Recognises the format of a disk image by its header, and refuses what is damaged or unsafe.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use serde::{Deserialize, Serialize};

const HEADER_LENGTH: u64 = 512;
const QCOW_MAGIC: &[u8] = b"QFI\xfb";
const BOOT_SIGNATURE: [u8; 2] = [0x55, 0xaa];
/// Bits of the incompatible features of qcow2 version 3.
const CORRUPT: u64 = 1 << 1;
const EXTERNAL_DATA_FILE: u64 = 1 << 2;
const ARCHIVES: [(&[u8], &str); 5] = [
    (b"\xfd7zXZ", "xz"),
    (b"\x1f\x8b", "gzip"),
    (b"BZh", "bzip2"),
    (b"\x28\xb5\x2f\xfd", "zstd"),
    (b"PK\x03\x04", "zip"),
];
const OTHER_FORMATS: [(&[u8], &str); 5] = [
    (b"KDMV", "VMDK"),
    (b"# Disk DescriptorFile", "VMDK"),
    (b"<<< ", "VDI"),
    (b"vhdxfile", "VHDX"),
    (b"conectix", "VHD"),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Format {
    Qcow2,
    Raw,
}

impl Format {
    pub fn name(self) -> &'static str {
        match self {
            Self::Qcow2 => "qcow2",
            Self::Raw => "raw",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Header {
    pub format: Format,
    /// The size of the disk that the guest sees.
    pub size: u64,
    pub has_backing_file: bool,
    pub has_boot_sector: bool,
}

/// The error continues the sentence "the image …".
pub fn read_header(path: &Path) -> Result<Header, String> {
    let reading = || {
        let (file, mut bytes) = (File::open(path)?, Vec::new());
        let length = file.metadata()?.len();
        file.take(HEADER_LENGTH).read_to_end(&mut bytes)?;
        std::io::Result::Ok((bytes, length))
    };
    let (bytes, length) = reading().map_err(|error| format!("cannot be read: {error}"))?;
    parse_header(&bytes, length)
}

fn parse_header(bytes: &[u8], file_length: u64) -> Result<Header, String> {
    let named = |table: &[(&[u8], &'static str)]| {
        table
            .iter()
            .find(|it| bytes.starts_with(it.0))
            .map(|it| it.1)
    };
    if let Some(name) = named(&ARCHIVES) {
        return Err(format!("is compressed with {name}; unpack it first"));
    }
    if let Some(name) = named(&OTHER_FORMATS) {
        return Err(format!(
            "has the format {name}; convert it with `qemu-img convert -O qcow2`"
        ));
    }
    if bytes.len() < HEADER_LENGTH as usize {
        return Err(format!("has only {} bytes", bytes.len()));
    }
    if !bytes.starts_with(QCOW_MAGIC) {
        return Ok(Header {
            format: Format::Raw,
            size: file_length,
            has_backing_file: false,
            has_boot_sector: bytes.ends_with(&BOOT_SIGNATURE),
        });
    }
    let number = |at: usize, length: usize| {
        let digits = bytes[at..at + length].iter();
        digits.fold(0, |number, byte| number << 8 | u64::from(*byte))
    };
    let features = match number(4, 4) {
        2 => 0,
        3 => number(72, 8),
        version => return Err(format!("has version {version} of qcow, and not 2 or 3")),
    };
    if features & EXTERNAL_DATA_FILE != 0 {
        return Err(
            "names an external data file, which could expose files of the workstation".into(),
        );
    }
    if features & CORRUPT != 0 {
        return Err("is marked as corrupt".into());
    }
    if number(32, 4) != 0 {
        return Err("is encrypted".into());
    }
    Ok(Header {
        format: Format::Qcow2,
        size: number(24, 8),
        has_backing_file: number(8, 8) != 0,
        has_boot_sector: true,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn qcow2(changes: &[(usize, u8)]) -> Result<Header, String> {
        let mut bytes = [QCOW_MAGIC, &[0, 0, 0, 3], &[0; 504]].concat();
        for (index, value) in changes {
            bytes[*index] = *value;
        }
        parse_header(&bytes, 512)
    }

    #[test]
    fn a_qcow2_header_gives_the_size_and_the_backing_file() {
        let header = qcow2(&[(28, 0x40)]).unwrap();
        assert_eq!((header.format, header.size), (Format::Qcow2, 1 << 30));
        assert!(!header.has_backing_file);
        assert!(qcow2(&[(14, 2)]).unwrap().has_backing_file);
    }

    #[test]
    fn unsafe_and_foreign_images_are_refused_with_the_reason() {
        for (result, reason) in [
            (qcow2(&[(79, 4)]), "external data file"),
            (qcow2(&[(79, 2)]), "corrupt"),
            (qcow2(&[(35, 2)]), "encrypted"),
            (qcow2(&[(7, 1)]), "version 1"),
            (parse_header(b"\xfd7zXZ\0", 6), "xz"),
            (parse_header(b"# Disk DescriptorFile\n", 22), "VMDK"),
            (parse_header(b"", 0), "only 0 bytes"),
        ] {
            let error = result.unwrap_err();
            assert!(error.contains(reason), "{error}");
        }
    }
}
