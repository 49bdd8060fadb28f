//! Looks at files of a container that need not run, and need not have a shell.

use std::pin::pin;
use std::time::Duration;

use bollard::query_parameters::DownloadFromContainerOptionsBuilder;
use futures::StreamExt;

use crate::engine::client::Engine;

const MOST_BYTES: usize = 1 << 20;
const TIME_LIMIT: Duration = Duration::from_secs(30);

/// The beginning of a tar archive of `path`. It is empty if the path cannot be read.
pub async fn read_archive_start(engine: &Engine, container: &str, path: &str) -> Vec<u8> {
    let options = DownloadFromContainerOptionsBuilder::default()
        .path(path)
        .build();
    let chunks = engine
        .docker
        .download_from_container(container, Some(options));
    let mut chunks = pin!(chunks.take_until(tokio::time::sleep(TIME_LIMIT)));
    let mut bytes = Vec::new();
    while bytes.len() < MOST_BYTES
        && let Some(Ok(chunk)) = chunks.next().await
    {
        bytes.extend_from_slice(&chunk);
    }
    bytes
}
