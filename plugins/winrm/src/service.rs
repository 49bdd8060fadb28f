//! The WinRM service of one machine: requests, further attempts, and errors with advice.

use std::time::Duration;

use banquet_sdk::{Error, ErrorKind, WinrmTarget};
use banquet_sdk_tools::provider::http::Tls;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep};

use crate::channel::Channel;
use crate::config::Config;
use crate::envelope::{ACCESS_DENIED, Answer, Failure, Request, SHELL_GONE, TOO_MANY_SHELLS};

/// After a longer rest, a channel may lead to a machine that has rebooted.
const LONGEST_REST: Duration = Duration::from_secs(10);

pub struct Service {
    pub config: Config,
    pub target: WinrmTarget,
    tls: Tls,
    resting: Mutex<Vec<(Instant, Channel)>>,
}

impl Service {
    pub fn new(config: Config) -> Result<Self, Error> {
        let target = config.target()?;
        if target.password.is_none() && target.certificate.is_none() {
            return Err(Error::config(
                "/password",
                format!("there is no password for {}", target.username),
            )
            .hint("Set `password` of the transport."));
        }
        let mut tls = Tls::default();
        tls.insecure = !target.verify;
        tls.authorities.clone_from(&config.ca_trust_path);
        tls.client.clone_from(&target.certificate);
        Ok(Self {
            config,
            target,
            tls,
            resting: Mutex::default(),
        })
    }

    /// Sends the request again only if it cannot have had an effect: no command runs twice.
    pub async fn ask(&self, shell: &str, request: Request<'_>) -> Result<Answer, Failure> {
        for _ in 1..self.config.connection_retries {
            match self.ask_once(shell, request).await {
                Err(Failure::Network(Error { lost: false, .. }) | Failure::Http(401 | 503, _)) => {
                    sleep(self.config.connection_retry_sleep.0).await;
                }
                ended => return ended,
            }
        }
        self.ask_once(shell, request).await
    }

    pub async fn ask_once(&self, shell: &str, request: Request<'_>) -> Result<Answer, Failure> {
        let mut resting = self.resting.lock().await;
        resting.retain(|(since, channel)| since.elapsed() < LONGEST_REST && !channel.is_closed());
        let rested = resting.pop();
        drop(resting);
        let mut channel = match rested {
            Some((_, channel)) => channel,
            None => Channel::open(&self.config, &self.target, &self.tls).await?,
        };
        let ended = channel
            .exchange(&request.envelope(
                &self.target.endpoint(),
                shell,
                self.config.operation_timeout.0,
            ))
            .await;
        let mut resting = self.resting.lock().await;
        match ended {
            Ok(_) | Err(Failure::Fault(..)) => resting.push((Instant::now(), channel)),
            Err(_) => resting.clear(),
        }
        ended
    }

    /// Whether `failure` broke the connection of a login by certificate although the service is up.
    /// HTTP.sys asks for the certificate after the request, by TLS renegotiation or post-handshake
    /// authentication, and rustls supports neither.
    pub async fn cuts_certificate_login(&self, failure: &Failure) -> bool {
        self.target.certificate.is_some()
            && matches!(failure, Failure::Network(Error { lost: true, .. }))
            && Channel::answers_anonymously(&self.target, &self.tls).await
    }

    /// The error for a service that keeps doing what [`Self::cuts_certificate_login`] detects.
    pub fn certificate_error(&self) -> Error {
        let at = self.target.authority();
        Error::config(
            "/client_cert",
            format!("WinRM at {at} is up, but closes the connection at a login with `client_cert`"),
        )
        .hint("By default Windows asks for the certificate after the TLS handshake, which the kitchen does not support.")
        .hint(
            "Make it ask in the handshake: read the binding with `netsh http show sslcert`, delete it, and add it again with the same `certhash` and `appid` and with `clientcertnegotiation=enable`. If that is enabled already, check that the machine trusts the certificate."
        )
        .hint("Or remove `client_cert` and `client_key`, and log in with `username` and `password`.")
    }

    /// The failure in the user's terms.
    pub fn explain(&self, failure: Failure) -> Error {
        let hints = Vec::from_iter(self.advice(&failure).map(String::from));
        let (at, user) = (self.target.authority(), &self.target.username);
        let message = match failure {
            Failure::Network(error) => return error.with_hints(hints),
            Failure::Http(401, text) => {
                format!("WinRM at {at} refuses the login of {user}: {text}")
            }
            Failure::Http(status, text) => {
                format!("{at} answers with HTTP {status}, and no message of WinRM: {text}")
            }
            Failure::Fault(SHELL_GONE, _) => {
                format!("the shell on {at} is gone: the machine or its WinRM service has restarted")
            }
            Failure::Fault(code, text) => format!("WinRM at {at} reports fault {code}: {text}"),
        };
        Error::machine(message.trim_end_matches([':', ' ', '.'])).with_hints(hints)
    }

    fn advice(&self, failure: &Failure) -> Option<&'static str> {
        Some(match failure {
            Failure::Network(Error {
                kind: ErrorKind::Config,
                key: None,
                ..
            }) => {
                "`ca_trust_path` names the trusted authority; `no_ssl_peer_verification: true` accepts any."
            }
            Failure::Http(401, _) if self.target.certificate.is_some() => {
                "The service needs Certificate authentication, a mapping of `client_cert` to a user, and `clientcertnegotiation=enable` on its listener (`netsh http show sslcert`)."
            }
            Failure::Http(401 | 500, _) if self.target.basic => {
                "Check `username` and `password`. `plaintext` needs Basic and AllowUnencrypted in the service's settings; `winrm_transport: negotiate` needs neither."
            }
            Failure::Http(401, _) => {
                "Check `username` and `password` of the transport. NTLM does not pass through a proxy that changes connections."
            }
            Failure::Http(413, _) => "Raise MaxEnvelopeSizekb in the service's settings.",
            Failure::Http(..) => {
                "Check `port` and `scheme` of the transport, and whether a proxy is in between."
            }
            Failure::Fault(ACCESS_DENIED, _) => {
                "The user must be an administrator of the machine. A local account may need LocalAccountTokenFilterPolicy=1."
            }
            Failure::Fault(TOO_MANY_SHELLS, _) => {
                "Raise MaxShellsPerUser, or end old shells with `Restart-Service WinRM`."
            }
            Failure::Network(_) | Failure::Fault(..) => return None,
        })
    }
}
