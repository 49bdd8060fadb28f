//! A TCP stream to a port of the machine. WinRM forwards no ports, and its own address may be a
//! forwarded port of the workstation. So a process on the machine relays the bytes.

use banquet_sdk::{Error, Exec, PortStream, Result, Stream};
use banquet_sdk_tools::shell::powershell::{self, Launcher};
use banquet_system::cleanup;
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};
use tokio::sync::mpsc;

const BUFFER: usize = 64 << 10;

/// The process ends when the stream is dropped.
pub async fn dial(launcher: impl Launcher + 'static, port: u16) -> Result<Box<dyn PortStream>> {
    let code = powershell::input(&Exec::new(powershell::script(
        include_str!("relay.ps1"),
        &json!({"port": port}),
    )))?;
    let (mut near, far) = tokio::io::duplex(BUFFER);
    cleanup::leave(relay(launcher, code, far));
    match near.read_u8().await {
        Ok(b'+') => Ok(Box::new(near)),
        _ => Err(Error::machine(format!(
            "port {port} of the machine takes no connection"
        ))),
    }
}

async fn relay(launcher: impl Launcher, mut piece: Vec<u8>, stream: DuplexStream) {
    let (mut reader, mut writer) = tokio::io::split(stream);
    let (sender, input) = mpsc::channel(1);
    let (output, mut printed) = mpsc::channel::<(Stream, Vec<u8>)>(1);
    let up = async {
        while !piece.is_empty() {
            // Neither error needs a report: the stream ends.
            let _ = sender
                .send(std::mem::replace(&mut piece, Vec::with_capacity(BUFFER)))
                .await;
            let _ = reader.read_buf(&mut piece).await;
        }
    };
    let down = async move {
        while let Some((stream @ (Stream::Out | Stream::Err), bytes)) = printed.recv().await {
            if stream == Stream::Out && writer.write_all(&bytes).await.is_err() {
                break;
            }
        }
    };
    tokio::select! {
        () = up => {}
        _ = async { tokio::join!(launcher.launch(input, output), down) } => {}
    }
}
