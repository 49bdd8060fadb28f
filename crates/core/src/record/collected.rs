//! Puts collected files into the directory of a run, which build servers publish, without their secrets.
//!
//! A file arrives below `.kitchen/originals`. It stays there only if its copy differs from it.

use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, BufWriter, Cursor, Read, Write};
use std::path::{Path, PathBuf};

use banquet_system::files::{remove_if_exists, walk};
use banquet_system::{FileMasker, Secrets, os, private, text};
use flate2::Compression;
use flate2::read::MultiGzDecoder;
use flate2::write::GzEncoder;

use super::apparent_secrets::mask_apparent_secrets;

/// The directory in `.kitchen` that has the originals of each run below its id.
pub(crate) const ORIGINALS: &str = "originals";
/// It takes the place of an id for runs without a record.
pub(crate) const UNRECORDED: &str = "unrecorded";

const WITHHELD: &str = "[The secrets in this file cannot be masked, so it is left out. The original is in .kitchen/originals.]\n";
const GZIP: &[u8] = b"\x1f\x8b";
/// The offsets and signatures of formats that hide their content from a search: zip, xz, zstd, bzip2, lz4,
/// 7z, compress, systemd's journal, a dump of PostgreSQL, and tar, whose members can be any of these.
const OPAQUE_FORMATS: [(usize, &[u8]); 12] = [
    (0, GZIP),
    (0, b"PK\x03\x04"),
    (0, b"\xfd7zXZ\0"),
    (0, b"\x28\xb5\x2f\xfd"),
    (4, b"1AY&SY"),
    (0, b"\x04\x22\x4d\x18"),
    (0, b"7z\xbc\xaf"),
    (0, b"\x1f\x9d"),
    (0, b"LPKSHHRH"),
    (0, b"PGDMP"),
    (0, b"Rar!\x1a"),
    (257, b"ustar"),
];
const HEAD_BYTES: u64 = 512;
/// A longer line is searched in pieces that end at a blank, if there is one.
const LONGEST_LINE: u64 = 1 << 20;
const LARGEST_UNPACKED: u64 = 2 << 30;
/// UTF-16 is decoded in memory.
const LARGEST_WIDE_TEXT: u64 = 256 << 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Searched {
    Clean,
    Masked,
    /// It cannot be searched, or a mask would damage it.
    Opaque,
}

/// Moves the file or directory `original` to `target`. Links are not followed.
pub(crate) fn publish(original: &Path, target: &Path, secrets: &Secrets) -> io::Result<()> {
    let kind = original.symlink_metadata()?.file_type();
    if target.symlink_metadata().is_ok_and(|old| !old.is_dir()) {
        fs::remove_file(target)?;
    }
    if kind.is_dir() {
        private::directory(target)?;
        for entry in fs::read_dir(original)? {
            let entry = entry?;
            publish(&entry.path(), &target.join(entry.file_name()), secrets)?;
        }
        // It stays if it has an original.
        let _ = fs::remove_dir(original);
    } else if kind.is_symlink() {
        os::copy_link(original, target)?;
        let _ = fs::remove_file(original);
    } else if kind.is_file() && !copy_if_secret(original, target, secrets)? {
        fs::rename(original, target).or_else(|_| fs::copy(original, target).map(drop))?;
    }
    Ok(())
}

/// Masks the files below `directory` again, for secrets that the run has learned since they were published.
pub(super) fn mask_again(directory: &Path, secrets: &Secrets) -> io::Result<()> {
    let entries = walk(directory, |_| true).flatten();
    let files: Vec<PathBuf> = entries
        .filter(|entry| entry.file_type().is_file())
        .map(|entry| entry.path().to_owned())
        .collect();
    for file in files {
        let copy = super::parts::with(&file, ".masked");
        if copy_if_secret(&file, &copy, secrets)? {
            fs::rename(copy, file)?;
        }
    }
    Ok(())
}

/// Writes `target` and returns true, unless `original` can be published as it is.
fn copy_if_secret(original: &Path, target: &Path, secrets: &Secrets) -> io::Result<bool> {
    // Most files have no secret, so the first pass writes nothing.
    match mask_file(original, io::sink(), secrets)? {
        Searched::Clean => return Ok(false),
        Searched::Opaque => private::write(target, WITHHELD.as_bytes())?,
        Searched::Masked => {
            remove_if_exists(target)?;
            mask_file(original, BufWriter::new(private::create(target)?), secrets)?;
        }
    }
    Ok(true)
}

fn mask_file(path: &Path, mut output: impl Write, secrets: &Secrets) -> io::Result<Searched> {
    let mut masker = FileMasker::new(secrets, path);
    let mut input = BufReader::new(File::open(path)?);
    let searched = if input.fill_buf()?.starts_with(GZIP) {
        let mut unpacked = MultiGzDecoder::new(input).take(LARGEST_UNPACKED);
        let mut packed = GzEncoder::new(&mut output, Compression::fast());
        let searched = mask_stream(&mut unpacked, &mut packed, &mut masker);
        packed.finish()?;
        // An error means that it is damaged, or was still being written.
        let searched = searched.ok().filter(|_| unpacked.limit() > 0);
        searched.unwrap_or(Searched::Opaque)
    } else {
        mask_stream(&mut input, &mut output, &mut masker)?
    };
    output.flush()?;
    Ok(searched)
}

fn mask_stream(
    input: &mut dyn Read,
    output: &mut dyn Write,
    masker: &mut FileMasker<'_>,
) -> io::Result<Searched> {
    let mut head = Vec::new();
    input.take(HEAD_BYTES).read_to_end(&mut head)?;
    let has_signature = |(offset, signature): &(usize, &[u8])| {
        head.get(*offset..)
            .is_some_and(|rest| rest.starts_with(signature))
    };
    if OPAQUE_FORMATS.iter().any(has_signature) {
        return Ok(Searched::Opaque);
    }
    if !text::has_utf16_mark(&head) {
        return mask_lines(
            &mut BufReader::new(Cursor::new(head).chain(input)),
            output,
            masker,
        );
    }
    if input.take(LARGEST_WIDE_TEXT).read_to_end(&mut head)? as u64 == LARGEST_WIDE_TEXT {
        return Ok(Searched::Opaque);
    }
    mask_lines(&mut text::from_bytes(&head).as_bytes(), output, masker)
}

/// A line without a secret keeps its bytes.
fn mask_lines(
    input: &mut dyn BufRead,
    output: &mut dyn Write,
    masker: &mut FileMasker<'_>,
) -> io::Result<Searched> {
    let mut searched = Searched::Clean;
    let mut bytes = Vec::new();
    let mut wide_masker = masker.clone();
    while input.take(LONGEST_LINE).read_until(b'\n', &mut bytes)? > 0 {
        if !bytes.ends_with(b"\n") {
            input.take(LONGEST_LINE).read_until(b' ', &mut bytes)?;
        }
        let line = String::from_utf8_lossy(&bytes);
        // UTF-32, and UTF-16 without a mark at the start of the file, have NULs between their letters.
        if line.trim_matches('\0').contains('\0')
            && wide_masker.mask_line(&line.replace('\0', "")).is_some()
        {
            return Ok(Searched::Opaque);
        }
        match mask_line(masker, &line) {
            None => output.write_all(&bytes)?,
            Some(_) if super::masked::is_binary(&line) => return Ok(Searched::Opaque),
            Some(masked) => {
                searched = Searched::Masked;
                output.write_all(masked.as_bytes())?;
            }
        }
        bytes.clear();
    }
    Ok(searched)
}

/// Masks at least what a failure would mask if it quoted the line.
fn mask_line(masker: &mut FileMasker<'_>, line: &str) -> Option<String> {
    let known = masker.mask_line(line);
    if line.contains('\0') {
        return known;
    }
    let text = known.as_deref().unwrap_or(line);
    let content = text.trim_end();
    let masked = mask_apparent_secrets(content) + &text[content.len()..];
    (known.is_some() || masked != line).then_some(masked)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn gzip(bytes: &[u8]) -> Vec<u8> {
        let mut packed = GzEncoder::new(Vec::new(), Compression::default());
        packed.write_all(bytes).unwrap();
        packed.finish().unwrap()
    }

    /// The published bytes, and whether the original has stayed.
    fn collect(name: &str, bytes: &[u8]) -> (Vec<u8>, bool) {
        let root = tempfile::tempdir().unwrap();
        let (original, target) = (root.path().join("original"), root.path().join("target"));
        private::replace(&original.join(name), bytes).unwrap();
        publish(
            &original,
            &target,
            &Secrets::new(["swordfish".into(), "pässword1".into()]),
        )
        .unwrap();
        let has_stayed = fs::read(original.join(name)).is_ok_and(|kept| kept == bytes);
        (fs::read(target.join(name)).unwrap(), has_stayed)
    }

    #[test]
    fn log_loses_what_a_quote_would_mask() {
        let (published, _) = collect("app.log", b"ERROR login token: onlyletters\r\nok\n");
        assert_eq!(published, b"ERROR login token: ******\r\nok\n");
    }

    #[test]
    fn text_loses_only_its_secrets() {
        let wide: Vec<u8> = "\u{FEFF}is swordfish"
            .encode_utf16()
            .flat_map(u16::to_le_bytes)
            .collect();
        let cases: [(&str, &[u8], &[u8]); 6] = [
            (
                "a.log",
                b"caf\xe9\r\nis swordfish\r\n",
                b"caf\xe9\r\nis ******\r\n",
            ),
            ("a.log", b"\0\0\0\0is swordfish", b"\0\0\0\0is ******"),
            ("a.log", &wide, b"is ******"),
            (
                "a.ini",
                b"user = ann\npassword = made-here\n",
                b"user = ann\npassword = ******\n",
            ),
            (
                ".pgpass",
                b"db:5432:*:ann:made-here\n",
                b"db:5432:*:ann:******\n",
            ),
            (
                "passwd",
                b"root:x:0:0::/root:/bin/sh\nswordfish",
                b"root:x:0:0::/root:/bin/sh\n******",
            ),
        ];
        for (name, bytes, expected) in cases {
            assert_eq!(collect(name, bytes), (expected.to_vec(), true), "{name}");
        }
    }

    #[test]
    fn secret_in_wide_text_without_a_mark_is_withheld() {
        for text in [
            "is swordfish\n",
            "is pässword1\n",
            "user = ann\r\npassword = made-here\r\n",
        ] {
            let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
            let utf32 = text.chars().map(u32::from).flat_map(u32::to_be_bytes);
            for bytes in [[b"log\n", &utf16[..]].concat(), utf16, utf32.collect()] {
                assert_eq!(collect("a.ini", &bytes), (WITHHELD.into(), true));
            }
        }
    }

    #[test]
    fn compressed_log_stays_compressed() {
        let (packed, _) = collect("a.log.gz", &gzip(b"is swordfish\n"));
        let text = io::read_to_string(MultiGzDecoder::new(&packed[..])).unwrap();
        assert_eq!(text, "is ******\n");
    }

    #[test]
    fn file_without_a_secret_is_moved_unchanged() {
        for bytes in [(0..=255).collect(), gzip(b"nothing\n"), Vec::new()] {
            assert_eq!(collect("a", &bytes), (bytes, false));
        }
    }

    #[test]
    fn file_that_cannot_be_masked_is_withheld() {
        let binary = [&[0x81; 40][..], b"swordfish"].concat();
        let cut = gzip(b"is swordfish\n")[..20].to_vec();
        for bytes in [binary, cut, gzip(&gzip(b"a")), b"PK\x03\x04rest".to_vec()] {
            assert_eq!(collect("a", &bytes), (WITHHELD.into(), true));
        }
    }
}
