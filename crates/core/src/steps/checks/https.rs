//! TLS for waits and heartbeats: the keys that say which certificates are trusted, and the connection.

use std::io::ErrorKind;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use banquet_sdk::{PortStream, Result};
use banquet_sdk_tools::provider::http::Tls;
use futures::{StreamExt, future};
use tokio_util::io::{ReaderStream, StreamReader};

use crate::plan::url::{RequestUrl, UrlError};
use crate::step::*;

pub(super) const CA_FILE: Key = key! {
    /// For https: a PEM file of the project with the trusted authorities, or with a self-signed certificate.
    ca_file: Text, default "the authorities of the system"
};

pub(super) const INSECURE: Key = key! {
    /// For https: accepts any certificate.
    insecure: Flag, default "false"
};

/// The keys [`CA_FILE`] and [`INSECURE`] of a step.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub(crate) struct Trust {
    pub ca_file: Option<String>,
    pub insecure: bool,
}

impl Trust {
    pub fn read(fields: &mut Fields<'_, '_>) -> Self {
        Self {
            ca_file: fields.text("ca_file"),
            insecure: fields.flag("insecure"),
        }
    }

    /// Reports the mistakes in `url` and in these keys. Returns the URL if it is known and valid.
    pub fn require_url(
        &self,
        url: &str,
        requirements: &mut Requirements<'_>,
    ) -> Option<RequestUrl> {
        if let Some(path) = &self.ca_file {
            requirements.require_file("ca_file", path);
            if self.insecure {
                requirements.refuse_file(
                    "`ca_file` has no effect beside `insecure: true`".into(),
                    "Remove one of them.",
                );
            }
        }
        let parsed = RequestUrl::parse_template(url)?
            .inspect_err(|error| requirements.refuse_file(error.describe(url), UrlError::HINT))
            .ok()?;
        if !parsed.is_secure && *self != Self::default() {
            requirements.refuse_file(
                format!("`ca_file` and `insecure` have no effect on {url:?}"),
                "Write `https://HOST:PORT/PATH`, or remove them.",
            );
        }
        Some(parsed)
    }
}

/// The TLS of one series of requests. Clones share the loaded certificates.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Encryption {
    /// The host of the URL, which the certificate must name.
    pub server_name: String,
    pub ca_file: Option<PathBuf>,
    pub insecure: bool,
    #[serde(skip)]
    client: Arc<OnceLock<Tls>>,
}

impl Encryption {
    pub fn new(cx: StepContext<'_>, server_name: &str, trust: &Trust) -> Result<Self, Failure> {
        let root = &cx.workstation().project().root;
        let encryption = Self {
            server_name: server_name.into(),
            ca_file: trust.ca_file.as_ref().map(|path| root.join(path)),
            insecure: trust.insecure,
            client: Arc::default(),
        };
        encryption
            .preload()
            .map_err(|error| Failure::of(Cause::Config, error.while_doing("read `ca_file`")))?;
        Ok(encryption)
    }

    /// Reads the certificates, which would add to the latency of the first request.
    pub fn preload(&self) -> Result<()> {
        self.client().preload()
    }

    fn client(&self) -> &Tls {
        self.client.get_or_init(|| {
            let mut client = Tls::default();
            client.insecure = self.insecure;
            client.authorities.clone_from(&self.ca_file);
            client
        })
    }

    pub async fn start(&self, stream: Box<dyn PortStream>) -> Result<Box<dyn PortStream>> {
        match self.client().encrypt(&self.server_name, stream).await {
            Ok(stream) => Ok(allow_abrupt_end(stream)),
            Err(mut error) => {
                // Only the message of a lost request is reported.
                if error.kind == banquet_sdk::ErrorKind::Config && self.ca_file.is_none() {
                    error.message += "; write `http: {url: …, ca_file: FILE}` or `http: {url: …, insecure: true}`";
                }
                Err(error)
            }
        }
    }
}

/// Many servers close without TLS's `close_notify`. The HTTP client still notices a body that is too short.
fn allow_abrupt_end(stream: Box<dyn PortStream>) -> Box<dyn PortStream> {
    let (reader, writer) = tokio::io::split(stream);
    let chunks = ReaderStream::new(reader).take_while(|chunk| {
        future::ready(!matches!(chunk, Err(error) if error.kind() == ErrorKind::UnexpectedEof))
    });
    Box::new(tokio::io::join(StreamReader::new(chunks), writer))
}
