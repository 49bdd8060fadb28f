//! Records the first bytes from a server, to explain a failed handshake.

use std::sync::{Arc, OnceLock};

use banquet_sdk::PortStream;
use tokio_util::io::InspectReader;

use crate::failure::Failure;

/// Bytes that are kept.
const LENGTH: usize = 100;
/// The beginnings of HTTP, HTML, SMTP and FTP, a TLS alert, and SSH 1.
const OTHER_PROTOCOLS: [&[u8]; 5] = [b"HTTP/", b"<", b"220", b"\x15\x03", b"SSH-1.5"];

#[derive(Clone, Default)]
pub(crate) struct Greeting(Arc<OnceLock<Vec<u8>>>);

impl Greeting {
    pub fn record(&self, stream: Box<dyn PortStream>) -> impl PortStream + use<> {
        let first = Arc::clone(&self.0);
        InspectReader::new(stream, move |read: &[u8]| {
            if !read.is_empty() {
                first.get_or_init(|| read[..read.len().min(LENGTH)].to_vec());
            }
        })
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
