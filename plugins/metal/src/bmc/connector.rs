//! Opens connections for `redfish`, checks the pinned fingerprint, and gives advice if TLS fails.

use std::time::Duration;

use banquet_sdk::{Context, Error, ErrorKind, Result};
use banquet_sdk_tools::provider::http::{Link, Tls, Uri};
use banquet_system::files;
use sha2::{Digest, Sha256};

use crate::host::Bmc;

pub struct Connector {
    url: Uri,
    fingerprint: Option<String>,
    tls: Tls,
    limit: Duration,
}

impl Connector {
    pub fn new(cx: &Context, url: Uri, bmc: &Bmc, limit: Duration) -> Result<Self> {
        let fingerprint = bmc
            .parsed_fingerprint()
            .map_err(|it| Error::config("/hosts", it))?;
        let mut tls = Tls::default();
        // `connect` compares the fingerprint before anything is sent.
        tls.insecure = fingerprint.is_some();
        tls.authorities = bmc.ca_file.as_ref().map(|it| files::locate(it, &cx.root));
        Ok(Self {
            url,
            fingerprint,
            tls,
            limit,
        })
    }

    pub async fn connect(&self) -> Result<Link> {
        let link = match Link::open(&self.url, &self.tls, self.limit).await {
            Ok(link) => link,
            Err(error) if error.kind == ErrorKind::Config => {
                return Err(self.advise_on_trust(error).await);
            }
            Err(error) if Tls::is_incompatible(&error) => {
                let hint = "Enable an ECDHE cipher suite with AES-GCM on the controller, update its firmware, or use `ipmi://` in `bmc.url`.";
                return Err(Error::new(ErrorKind::Config, error.message).hint(hint));
            }
            Err(error) => return Err(Error::lost(error.message)),
        };
        let seen = fingerprint_of(&link);
        if self.fingerprint.is_some() && seen != self.fingerprint {
            let message = format!(
                "its certificate has another fingerprint: {}",
                seen.unwrap_or("none".into())
            );
            return Err(Error::new(ErrorKind::Config, message));
        }
        Ok(link)
    }

    async fn advise_on_trust(&self, error: Error) -> Error {
        let mut any = Tls::default();
        any.insecure = true;
        let seen = match Link::open(&self.url, &any, self.limit).await {
            // A fingerprint would not help.
            Err(unusable) if unusable.kind == ErrorKind::Config => {
                return unusable.hint("Give the controller a new certificate with an RSA key of 2048 bits, or use `ipmi://` in `bmc.url`.");
            }
            opened => opened.ok().as_ref().and_then(fingerprint_of),
        };
        let pin = seen.map_or("`bmc.fingerprint`".into(), |it| {
            format!("`fingerprint: {it}`")
        });
        let error = error.hint(format!(
            "Set `bmc.ca_file`, or if this is the controller's own certificate, {pin}."
        ));
        error.hint("X.509 version 1 and RSA keys below 2048 bits work only with the fingerprint.")
    }
}

fn fingerprint_of(link: &Link) -> Option<String> {
    link.certificate
        .as_ref()
        .map(|it| hex::encode(Sha256::digest(it)))
}
