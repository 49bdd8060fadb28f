//! Accepts connections, with TLS if it is configured, and ends those that make no progress.

use std::convert::Infallible;
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use axum::Router;
use banquet_sdk::PortStream;
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{Sleep, sleep, timeout};
use tokio_rustls::TlsAcceptor;
use tower::ServiceExt;

use super::connections::{Activity, Connections};
use super::error::StartError;

const USUAL_PORT: u16 = 7780;

/// The limit for a handshake, for the head or the body of a request, and for a blocked write.
pub const PATIENCE: Duration = Duration::from_secs(30);

/// Bytes that may wait for one client.
const BUFFER: usize = 128 << 10;

pub struct Listener {
    pub address: SocketAddr,
    socket: TcpListener,
    tls: Option<TlsAcceptor>,
}

impl Listener {
    pub async fn bind(
        address: Option<SocketAddr>,
        tls: Option<&(PathBuf, PathBuf)>,
    ) -> Result<Self, StartError> {
        let tls = tls.map(|(chain, key)| acceptor(chain, key));
        let tls = tls.transpose().map_err(StartError::Settings)?;
        let choices = match address {
            Some(address) => vec![address],
            None => [USUAL_PORT, 0]
                .map(|port| ([127, 0, 0, 1], port).into())
                .into(),
        };
        let failed = |error| StartError::System(format!("listen on {}: {error}", choices[0]));
        let socket = TcpListener::bind(&choices[..]).await.map_err(failed)?;
        let address = socket.local_addr().map_err(failed)?;
        Ok(Self {
            address,
            socket,
            tls,
        })
    }

    /// Dropping the future closes all connections.
    pub async fn serve(&self, router: Router) -> Infallible {
        let mut connections = Connections::default();
        loop {
            let Ok((stream, _)) = self.socket.accept().await else {
                // Usually there is no free file descriptor, until a connection ends.
                connections.close_longest_idle();
                sleep(Duration::from_millis(10)).await;
                continue;
            };
            let (tls, router) = (self.tls.clone(), router.clone());
            let serve =
                |activity| async { drop(serve_connection(stream, tls, router, activity).await) };
            connections.add(serve).await;
        }
    }
}

fn acceptor(chain: &Path, key: &Path) -> Result<TlsAcceptor, String> {
    let unreadable = |path: &Path, error| format!("read {}: {error}", path.display());
    let certificates = CertificateDer::pem_file_iter(chain).and_then(Iterator::collect);
    let certificates: Vec<_> = certificates.map_err(|error| unreadable(chain, error))?;
    let private_key = PrivateKeyDer::from_pem_file(key).map_err(|error| unreadable(key, error))?;
    let config =
        ServerConfig::builder_with_provider(rustls::crypto::ring::default_provider().into())
            .with_safe_default_protocol_versions()
            .and_then(|it| {
                it.with_no_client_auth()
                    .with_single_cert(certificates, private_key)
            })
            .map_err(|error| format!("use {} with {}: {error}", chain.display(), key.display()))?;
    Ok(Arc::new(config).into())
}

/// An error concerns only this client, so nobody reads it.
async fn serve_connection(
    stream: TcpStream,
    tls: Option<TlsAcceptor>,
    router: Router,
    activity: Activity,
) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let stream = WriteDeadline {
        stream,
        blocked: None,
    };
    let stream: Box<dyn PortStream> = match tls {
        Some(tls) => Box::new(timeout(PATIENCE, tls.accept(stream)).await??),
        None => Box::new(stream),
    };
    let service = hyper::service::service_fn(|mut request: hyper::Request<_>| {
        request.extensions_mut().insert(activity.clone());
        router.clone().oneshot(request)
    });
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(PATIENCE)
        .max_buf_size(BUFFER)
        .serve_connection(TokioIo::new(stream), service);
    connection.await.map_err(io::Error::other)
}

/// Fails a write that the client has not taken within [`PATIENCE`].
struct WriteDeadline<S> {
    stream: S,
    blocked: Option<Pin<Box<Sleep>>>,
}

impl<S: AsyncRead + Unpin> AsyncRead for WriteDeadline<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(cx, buffer)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for WriteDeadline<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.stream).poll_write(cx, bytes);
        if written.is_ready() {
            self.blocked = None;
            return written;
        }
        let deadline = self
            .blocked
            .get_or_insert_with(|| Box::pin(sleep(PATIENCE)));
        deadline
            .as_mut()
            .poll(cx)
            .map(|()| Err(io::ErrorKind::TimedOut.into()))
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_slow_reader_is_served_and_one_that_stops_is_dropped() {
        let (stream, mut client) = tokio::io::duplex(1);
        let mut server = WriteDeadline {
            stream,
            blocked: None,
        };
        let read_slowly = async {
            for _ in 0..4 {
                sleep(PATIENCE / 2).await;
                client.read_u8().await.unwrap();
            }
        };
        let (written, ()) = tokio::join!(server.write_all(b"12345"), read_slowly);
        written.unwrap();
        let error = server.write_all(b"6").await.unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::TimedOut);
    }
}
