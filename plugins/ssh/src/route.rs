//! The stream to the first host: TCP, a proxy command, or an HTTP proxy.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use banquet_sdk::{Error, PortStream};
use base64::prelude::{BASE64_STANDARD, Engine};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpSocket, TcpStream, lookup_host};

use crate::failure::{Failure, Retry};
use crate::proxy_command::ProxyCommand;
use crate::target::{Hop, Proxy};

/// Opens the stream to `hop`; the caller sets the time limit.
pub(crate) async fn open(
    hop: &Hop,
    proxy: Option<&Proxy>,
) -> Result<(Box<dyn PortStream>, Option<ProxyCommand>), Failure> {
    match proxy {
        None => Ok((
            Box::new(tcp(&hop.host, hop.port, hop.bind_address).await?),
            None,
        )),
        Some(Proxy::Command(command)) => {
            let (stream, command) = ProxyCommand::start(command)?;
            Ok((stream, Some(command)))
        }
        Some(Proxy::Http {
            host,
            port,
            user,
            password,
        }) => {
            let mut stream = tcp(host, *port, hop.bind_address).await?;
            let login = user
                .as_ref()
                .map(|user| format!("{user}:{}", password.as_deref().unwrap_or_default()));
            ask_proxy(&mut stream, hop, login.as_deref()).await?;
            Ok((Box::new(stream), None))
        }
    }
}

async fn tcp(host: &str, port: u16, source: Option<IpAddr>) -> Result<TcpStream, Failure> {
    let describe = |error| Error::machine(format!("connect to {host}:{port}: {error}"));
    let addresses = lookup_host((host, port)).await.map_err(|error| Failure {
        retry: Retry::Unresolved,
        error: describe(error),
    })?;
    let mut last_error = std::io::ErrorKind::AddrNotAvailable.into();
    for address in addresses {
        let connected = match source {
            Some(source) => bound_socket(source)?.connect(address).await,
            None => TcpStream::connect(address).await,
        };
        match connected {
            Ok(stream) => {
                // Without it small packets wait for each other; a system that cannot is slower, no more.
                let _ = stream.set_nodelay(true);
                return Ok(stream);
            }
            Err(error) => last_error = error,
        }
    }
    Err(Failure::again(describe(last_error)))
}

fn bound_socket(source: IpAddr) -> Result<TcpSocket, Failure> {
    let socket = match source {
        IpAddr::V4(_) => TcpSocket::new_v4(),
        IpAddr::V6(_) => TcpSocket::new_v6(),
    };
    socket
        .and_then(|socket| socket.bind(SocketAddr::new(source, 0)).map(|()| socket))
        .map_err(|error| {
            Failure::never(Error::machine(format!("use BindAddress {source}: {error}")))
        })
}

/// Asks an HTTP proxy to connect (RFC 9110, 9.3.6).
async fn ask_proxy(stream: &mut TcpStream, hop: &Hop, login: Option<&str>) -> Result<(), Failure> {
    let host = hop.bracketed_host();
    let mut request = format!(
        "CONNECT {host}:{port} HTTP/1.1\r\nHost: {host}:{port}\r\n",
        port = hop.port
    );
    if let Some(login) = login {
        let login = BASE64_STANDARD.encode(login);
        request.push_str(&format!("Proxy-Authorization: Basic {login}\r\n"));
    }
    request.push_str("\r\n");
    let broken = |error: std::io::Error| {
        Failure::again(Error::machine(format!("talk to the HTTP proxy: {error}")))
    };
    stream.write_all(request.as_bytes()).await.map_err(broken)?;
    let mut answer = Vec::new();
    // Byte by byte: what follows the head belongs to the connection.
    while !answer.ends_with(b"\r\n\r\n") {
        if answer.len() > 16 * 1024 {
            return Err(Failure::again(Error::machine(
                "the HTTP proxy's answer has no end",
            )));
        }
        answer.push(stream.read_u8().await.map_err(broken)?);
    }
    let head = String::from_utf8_lossy(&answer);
    let status = head.lines().next().unwrap_or_default();
    let error = Error::machine(format!(
        "the HTTP proxy does not connect to {}:{}: {status}",
        hop.host, hop.port
    ));
    match status.split(' ').nth(1) {
        Some(code) if code.starts_with('2') => Ok(()),
        Some("401" | "407") => Err(Failure::never(error.hint(
            "Check `ssh_http_proxy_user` and `ssh_http_proxy_password` of the transport.",
        ))),
        Some("400" | "403" | "405" | "501") => Err(Failure::never(
            error.hint("The proxy must allow CONNECT to this host and port."),
        )),
        _ => Err(Failure::again(error)),
    }
}

/// `work` within `limit`, else a timeout of `what` that may be tried again.
pub(crate) async fn within<T>(
    limit: Duration,
    what: impl FnOnce() -> String,
    work: impl Future<Output = Result<T, Failure>>,
) -> Result<T, Failure> {
    match tokio::time::timeout(limit, work).await {
        Ok(done) => done,
        Err(_) => Err(Failure::again(Error::timeout(what(), limit))),
    }
}
