//! Files to and from a container: a tar archive through `tar` in the container, which sees mounts
//! and works as the connection's user; through the engine's own archive calls where the image has
//! no `tar`.

use std::path::{Path, PathBuf};

use banquet_sdk::{Error, Exec, ExitStatus, Result};
use banquet_sdk_tools::shell::container::archive::{
    self, Owner, PACK, UNPACK, split, unpacked, unpacking_ended,
};
use banquet_system::outside::archive::LeftOut;
use banquet_system::process::Collect;
use banquet_system::tasks::spawn_blocking;
use bollard::container::LogOutput;
use bollard::query_parameters::{
    DownloadFromContainerOptionsBuilder, UploadToContainerOptionsBuilder,
};
use futures::StreamExt;
use tokio::io::{AsyncWriteExt, DuplexStream};
use tokio::task::JoinHandle;
use tokio_util::io::{ReaderStream, SyncIoBridge};

use crate::access::exec::{self, Place, Running, lost};
use crate::engine::client::Engine;

/// What is kept of a tool's complaints, in bytes: it may complain without end.
const COMPLAINTS: usize = 64 * 1024;
/// What a shell answers where a program is missing.
const NOT_FOUND: ExitStatus = ExitStatus(127);

/// Copies `locals` into directory `remote`.
pub async fn upload(
    engine: &Engine,
    container: &str,
    place: Place,
    locals: &[&Path],
    remote: &str,
) -> Result<()> {
    let doing = format!("upload to {remote}");
    let command = ["sh", "-c", UNPACK, "sh", remote]
        .map(String::from)
        .to_vec();
    let Running {
        process,
        mut output,
        mut input,
    } = Running::start(engine, container, command, place.clone()).await?;
    let (mut pipe, packing) = packed(locals, Owner::default());
    let mut said = Vec::new();
    let feed = async move {
        // Where tar ends early, its exit code and its words say more than the broken pipe.
        let sent = tokio::io::copy(&mut pipe, &mut input).await;
        // A named pipe cannot be closed in one direction. The engine takes an empty message for that.
        if engine.endpoint.host.starts_with("npipe://") {
            let _ = input.write(&[]).await;
        }
        let _ = input.shutdown().await;
        sent.is_ok()
    };
    let listen = async {
        while let Some(frame) = output.next().await {
            complain(&mut said, &frame.map_err(lost)?.into_bytes());
        }
        Ok::<_, Error>(())
    };
    let (sent, heard) = tokio::join!(feed, listen);
    heard?;
    let status = process.status().await?;
    if sent {
        packing_ended(packing).await?;
    }
    if status == NOT_FOUND {
        return put(engine, container, place, locals, remote).await;
    }
    result(&doing, status, &said)
}

/// Copies `remote`, a file or directory, into directory `local`; says which links stayed behind.
pub async fn download(
    engine: &Engine,
    container: &str,
    place: Place,
    remote: &str,
    local: &Path,
) -> Result<LeftOut> {
    let doing = format!("download {remote}");
    tokio::fs::create_dir_all(local).await?;
    let (directory, name) = split(remote);
    let command = ["sh", "-c", PACK, "sh", directory, &name]
        .map(String::from)
        .to_vec();
    let mut running = Running::start(engine, container, command, place).await?;
    let (mut pipe, unpacking) = unpacked(local);
    let (mut said, mut refused) = (Vec::new(), false);
    while let Some(frame) = running.output.next().await {
        match frame.map_err(lost)? {
            LogOutput::StdErr { message } => complain(&mut said, &message),
            other => {
                refused = pipe.write_all(&other.into_bytes()).await.is_err();
                if refused {
                    break;
                }
            }
        }
    }
    drop(pipe);
    let unpacked = unpacking_ended(unpacking, local).await;
    if refused {
        // What sends it may have no end: nobody waits for it.
        return unpacked;
    }
    let status = running.process.status().await?;
    if status == NOT_FOUND {
        return get(engine, container, remote, local).await;
    }
    result(&doing, status, &said).and(unpacked)
}

/// Keeps the beginning of what a tool complains of.
fn complain(said: &mut Vec<u8>, bytes: &[u8]) {
    let room = COMPLAINTS.saturating_sub(said.len());
    said.extend_from_slice(&bytes[..room.min(bytes.len())]);
}

fn result(doing: &str, status: ExitStatus, said: &[u8]) -> Result<()> {
    if status.success() {
        return Ok(());
    }
    let said = String::from_utf8_lossy(said);
    Err(Error::machine(format!("{doing}: {}", said.trim())))
}

/// Packs `locals` on a thread of its own; the other end of the pipe is read as they are packed.
/// Ends early when that end is dropped.
fn packed(locals: &[&Path], owner: Owner) -> (DuplexStream, JoinHandle<std::io::Result<()>>) {
    let (near, far) = tokio::io::duplex(archive::BUFFER);
    let locals: Vec<PathBuf> = locals.iter().map(|path| path.to_path_buf()).collect();
    let bridge = SyncIoBridge::new(near);
    let packing = spawn_blocking(move || archive::pack(&locals, owner, bridge)?.shutdown());
    (far, packing)
}

async fn packing_ended(packing: JoinHandle<std::io::Result<()>>) -> Result<()> {
    let packed = packing
        .await
        .map_err(|error| Error::machine(error.to_string()))?;
    packed.map_err(|error| Error::from(error).while_doing("read the files to upload"))
}

/// A tar archive of `files`, each a path and its content. They belong to root.
pub fn archive(files: &[(&str, &[u8])], mode: u32) -> Result<Vec<u8>> {
    let mut archive = tar::Builder::new(Vec::new());
    for (path, content) in files {
        let mut header = tar::Header::new_gnu();
        header.set_mode(mode);
        header.set_uid(0);
        header.set_gid(0);
        header.set_size(content.len() as u64);
        archive.append_data(&mut header, path.trim_start_matches('/'), *content)?;
    }
    Ok(archive.into_inner()?)
}

/// The user of `place`, and the absolute path of its directory `remote`. The engine's archive calls
/// know neither that user nor the working directory.
async fn destination(
    engine: &Engine,
    container: &str,
    place: Place,
    remote: &str,
) -> Result<(Owner, String)> {
    // Only built-ins, because the image may lack `id` too. The columns are real and effective ids.
    const ASK: &str = r#"
cd -- "$DIRECTORY" || exit
[ -w . ] || { echo 'Permission denied' >&2; exit 1; }
while read -r name _ id _; do
    case $name in Uid: | Gid:) echo "$id" ;; esac
done </proc/self/status
pwd"#;
    let (ask, output) = (Exec::new(ASK).var("DIRECTORY", remote), Collect::default());
    let status = exec::run(engine, container, place, &ask, &output).await?;
    let (out, err) = output.into_parts();
    let mut lines = out.lines();
    let mut id = || lines.next()?.parse().ok();
    match (id(), id(), lines.next()) {
        (Some(user), Some(group), Some(path)) => Ok((Owner { user, group }, path.into())),
        // Without a shell, nothing runs as a user who could own the files.
        _ if status.not_started() => Ok((Owner::default(), remote.into())),
        _ => Err(Error::machine(format!(
            "upload to {remote}: {}",
            err.trim()
        ))),
    }
}

async fn put(
    engine: &Engine,
    container: &str,
    place: Place,
    locals: &[&Path],
    remote: &str,
) -> Result<()> {
    let (owner, path) = destination(engine, container, place, remote).await?;
    let (pipe, packing) = packed(locals, owner);
    let options = UploadToContainerOptionsBuilder::default()
        .path(&path)
        .build();
    let body = bollard::body_try_stream(ReaderStream::new(pipe));
    engine
        .docker
        .upload_to_container(container, Some(options), body)
        .await
        .map_err(engine.doing(&format!("upload to {remote}")))?;
    packing_ended(packing).await
}

async fn get(engine: &Engine, container: &str, remote: &str, local: &Path) -> Result<LeftOut> {
    let doing = format!("download {remote}");
    let (mut pipe, unpacking) = unpacked(local);
    let options = DownloadFromContainerOptionsBuilder::default()
        .path(remote)
        .build();
    let stream = engine
        .docker
        .download_from_container(container, Some(options));
    futures::pin_mut!(stream);
    while let Some(bytes) = stream.next().await {
        let bytes = bytes.map_err(engine.doing(&doing))?;
        if pipe.write_all(&bytes).await.is_err() {
            break;
        }
    }
    drop(pipe);
    unpacking_ended(unpacking, local).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn complaints_without_end_are_kept_in_part() {
        let mut said = Vec::new();
        (0..1000).for_each(|_| complain(&mut said, &[b'x'; 1000]));
        assert_eq!(said.len(), COMPLAINTS);
    }
}
