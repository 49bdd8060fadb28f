//! What the machine sends is untrusted. It becomes an archive, which is unpacked like any other.

use std::fs::File;
use std::io::{BufReader, Seek, Write};
use std::path::Path;

use banquet_sdk::{Error, Exec, Result};
use banquet_system::outside::archive::{Rules, unpack_all};
use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::json;
use tar::{EntryType, Header};

use super::code::script;
use super::launch::{Launcher, begin, blocking, transfer};

/// Does [`Connection::download`](banquet_sdk::Connection::download). Links in directories are left out.
pub async fn download(launcher: &dyn Launcher, remotes: &[&str], local: &Path) -> Result<()> {
    for remote in remotes {
        fetch(launcher, remote, local)
            .await
            .map_err(|error| error.while_doing(format!("download {remote}")))?;
    }
    Ok(())
}

async fn fetch(launcher: &dyn Launcher, remote: &str, local: &Path) -> Result<()> {
    let name = remote
        .rsplit(['/', '\\'])
        .find(|it| !it.is_empty())
        .unwrap_or(".")
        .to_owned();
    let (_, input) = begin(&Exec::new(script(
        include_str!("download.ps1"),
        &json!({"path": remote}),
    )))?;
    let packed = transfer(launcher, input, move |mut answers| {
        pack(&name, std::iter::from_fn(|| answers.blocking_recv()))
    })
    .await?;
    let local = local.to_owned();
    blocking(move || Ok(unpack_all(BufReader::new(packed), &local, Rules::HOME).map(drop)?)).await
}

/// An archive in which everything is below `name`.
fn pack(name: &str, lines: impl Iterator<Item = Result<String>>) -> Result<File> {
    let unexpected = || Error::machine("the machine gives an unexpected answer");
    let mut records = lines
        .map(|line| -> Result<_> {
            let line = line?;
            let (letter, rest) = line.as_bytes().split_first().ok_or_else(unexpected)?;
            Ok((
                *letter,
                BASE64_STANDARD.decode(rest).map_err(|_| unexpected())?,
            ))
        })
        .peekable();
    let mut archive = tar::Builder::new(tempfile::tempfile()?);
    while let Some((letter, path)) = records.next().transpose()? {
        let (kind, mode) = match (letter, path.first()) {
            (b'D', None | Some(b'/')) => (EntryType::Directory, 0o755),
            (b'F', None | Some(b'/')) => (EntryType::Regular, 0o644),
            _ => return Err(unexpected()),
        };
        let mut header = Header::new_gnu();
        header.set_metadata(&archive.get_ref().metadata()?);
        header.set_entry_type(kind);
        header.set_mode(mode);
        let mut entry = archive.append_writer(
            &mut header,
            format!("{name}{}", String::from_utf8_lossy(&path)),
        )?;
        while let Some(content) = records.next_if(|it| matches!(it, Ok((b'C', _)))) {
            entry.write_all(&content?.1)?;
        }
        entry.finish()?;
    }
    let mut file = archive.into_inner()?;
    file.rewind()?;
    Ok(file)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_machine_cannot_name_a_file_beside_the_download() {
        let packs = |path| {
            pack(
                "kitchen",
                [Ok(format!("F{}", BASE64_STANDARD.encode(path)))].into_iter(),
            )
            .is_ok()
        };
        assert_eq!(["/log", ".yml", "/../x"].map(packs), [true, false, false]);
    }
}
