//! The files that `uploads` and `downloads` name.

use banquet_sdk::{Connection, Context, Error, Result};

use crate::shell::Commands;
use crate::shell::script::CleanFiles;

/// Copies `local` to `remote`: into that directory if it is one, else under that name, as `cp -R`
/// has it. It passes through directory `way` of the instance.
pub async fn upload(
    cx: &Context,
    connection: &dyn Connection,
    (local, remote): (&str, &str),
    way: &str,
) -> Result<()> {
    let local = cx.root.join(local);
    let name = local.file_name().unwrap_or_default().to_string_lossy();
    if !local.exists() {
        let message = format!("{}: no such file or directory", local.display());
        return Err(Error::config("/uploads", message));
    }
    let files = CleanFiles::new(cx, std::slice::from_ref(&local), None)?;
    connection.upload(&files.paths(), way).await?;
    let copied = connection
        .exec(&cx.shell().deliver(way, &name, remote), &*cx.output)
        .await?;
    copied.into_result(&format!("upload to {remote}"))
}

/// Fetches `remote` to `local`: into that directory if it is one or ends with `/`, else under that
/// name.
pub async fn download(
    cx: &Context,
    connection: &dyn Connection,
    (remote, local): (&str, &str),
) -> Result<()> {
    let target = cx.root.join(local);
    if local.ends_with(std::path::is_separator) || target.is_dir() {
        return connection.download(&[remote], &target).await;
    }
    let parent = target.parent().unwrap_or(&cx.root);
    std::fs::create_dir_all(parent)?;
    // Beside the target, so that a rename does.
    let arrival = tempfile::Builder::new().tempdir_in(parent)?;
    connection.download(&[remote], arrival.path()).await?;
    let name = cx.shell().file_name(remote);
    Ok(std::fs::rename(arrival.path().join(name), target)?)
}
