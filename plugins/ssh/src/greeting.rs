//! Records the first bytes from a server, to explain a failed handshake.

use std::io;
use std::pin::Pin;
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll, ready};

use banquet_sdk::PortStream;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use crate::failure::Failure;

/// Bytes that are kept.
const LENGTH: usize = 100;
/// The beginnings of HTTP, HTML, SMTP and FTP, a TLS alert, and SSH 1.
const OTHER_PROTOCOLS: [&[u8]; 5] = [b"HTTP/", b"<", b"220", b"\x15\x03", b"SSH-1.5"];

#[derive(Clone, Default)]
pub(crate) struct Greeting(Arc<OnceLock<Vec<u8>>>);

impl Greeting {
    pub fn record(&self, stream: Box<dyn PortStream>) -> Recorder {
        Recorder {
            stream,
            greeting: self.clone(),
        }
    }

    /// Adds a greeting that is not that of SSH 2. Only a known other protocol is permanent: a busy
    /// sshd and some proxy commands also answer with text.
    pub fn explain(&self, mut failure: Failure) -> Failure {
        let is_ssh =
            |bytes: &&Vec<u8>| bytes.starts_with(b"SSH-2") || bytes.starts_with(b"SSH-1.99");
        let Some(bytes) = self.0.get().filter(|bytes| !is_ssh(bytes)) else {
            return failure;
        };
        let text = String::from_utf8_lossy(bytes);
        let line = text.trim().lines().next().unwrap_or_default();
        let message = &mut failure.error.message;
        message.push_str(&format!("; it answered {line:?}"));
        if OTHER_PROTOCOLS.iter().any(|start| bytes.starts_with(start)) {
            let hint = "This is not a server of SSH 2. Check `port` of the transport.";
            return Failure::never(failure.error.hint(hint));
        }
        failure
    }
}

pub(crate) struct Recorder {
    stream: Box<dyn PortStream>,
    greeting: Greeting,
}

impl AsyncRead for Recorder {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let start = buffer.filled().len();
        ready!(Pin::new(&mut self.stream).poll_read(cx, buffer))?;
        let read = &buffer.filled()[start..];
        if !read.is_empty() {
            let first = || read[..read.len().min(LENGTH)].to_vec();
            self.greeting.0.get_or_init(first);
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Recorder {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}
