//! Writes the list of peers and the hosts file through the engine, whatever user the image has.

use banquet_sdk::{Context, Discard, Exec, ExitStatus, Result, Shell};
use banquet_sdk_tools::peer_files;
use banquet_sdk_tools::shell::Commands;
use bollard::query_parameters::UploadToContainerOptionsBuilder;

use crate::access::exec;
use crate::access::exec::Place;
use crate::access::files;
use crate::engine::client::Engine;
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
    // One command is the quickest way, if the image has a shell and its tools.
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
        Err(error) if error.to_string().contains("read-only") => {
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
