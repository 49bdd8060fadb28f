//! Writes the list of peers and the hosts file of a container, whatever user the image has.

use banquet_sdk::{Context, Discard, Exec, ExitStatus, Result, Shell};
use banquet_sdk_tools::shell::{Commands, peer_files};
use bollard::query_parameters::UploadToContainerOptionsBuilder;

use crate::access::exec;
use crate::access::exec::Place;
use crate::access::files;
use crate::engine::client::Engine;
use crate::engine::errors::is_read_only;
use crate::networks::reach::Reach;

const HOSTS: &str = "/etc/hosts";

pub async fn write(
    engine: &Engine,
    reach: &Reach,
    cx: &Context,
    id: &str,
    list: &str,
    hosts: Option<&str>,
) -> Result<()> {
    #[cfg(target_os = "linux")]
    if write_directly(engine, id, list, hosts).await? {
        return Ok(());
    }
    // Otherwise one command is the quickest way, if the image has a shell and its tools.
    let mut script = Exec::new("exec sh -s").stdin(peer_files::script(list, hosts));
    script.user = Some("0:0".into());
    let status = exec::run(engine, id, Place::default(), &script, &Discard).await;
    if status.is_ok_and(ExitStatus::success) {
        return Ok(());
    }
    if let Some(entries) = hosts {
        // An upload cannot replace this file, because it is mounted. The helper has the same one.
        let member = reach.look_up(engine, &cx.identity, id).await?;
        let helper = member.helper_inside().await?;
        let text = peer_files::replace_block(&helper.read_file(HOSTS).await?, entries);
        helper.write_file(HOSTS, &text).await?;
    }
    let file = Shell::Posix.peers_file();
    let archive = files::archive(&[(file, format!("{list}\n").as_bytes())], 0o644)?;
    let options = UploadToContainerOptionsBuilder::default().path("/").build();
    let body = bollard::body_full(archive.into());
    match engine
        .docker
        .upload_to_container(id, Some(options), body)
        .await
    {
        Err(error) if is_read_only(&error) => {
            let warning = format!(
                "warning: {file} is missing, because the container is read-only. Commands find the \
                 peers in KITCHEN_PEERS."
            );
            cx.note(warning).await;
            Ok(())
        }
        uploaded => uploaded.map_err(engine.doing("write the list of peers")),
    }
}

/// Root on the machine of the engine need not start a process in the container, which is slow.
/// Returns false if the files are left to the other ways.
#[cfg(target_os = "linux")]
async fn write_directly(
    engine: &Engine,
    id: &str,
    list: &str,
    hosts: Option<&str>,
) -> Result<bool> {
    use banquet_system::outside::file::{INSTANT, within};

    use crate::containers::find;
    use crate::networks::namespace;

    if !namespace::may_enter(&engine.endpoint) {
        return Ok(false);
    }
    let found = find::inspect(engine, id).await?;
    let Some(root) = found.as_ref().and_then(namespace::root) else {
        return Ok(false);
    };
    let (list, hosts) = (list.to_owned(), hosts.map(str::to_owned));
    let write = move || Ok(root.write_peers(&list, hosts.as_deref()).is_ok());
    within(INSTANT, "writing the peers", write).await
}
