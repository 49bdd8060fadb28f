//! One connection on which the user is logged in. NTLM belongs to its TCP connection.

use std::time::Duration;

use banquet_sdk::{Error, WinrmTarget};
use banquet_sdk_tools::provider::http::{Bytes, Link, Request, Response, Tls, excerpt};
use base64::prelude::{BASE64_STANDARD, Engine};

use crate::config::Config;
use crate::envelope::{Answer, Failure};
use crate::ntlm::{self, Login, Session};

const CONNECT_WITHIN: Duration = Duration::from_secs(15);
const SOAP: &str = "application/soap+xml;charset=UTF-8";
const BY_CERTIFICATE: &str = "http://schemas.dmtf.org/wbem/wsman/1/wsman/secprofile/https/mutual";

/// Parts of a sealed body (MS-WSMV 2.2.9.1). The last bytes of `DATA` are the length of the signature.
const SEALED: &str = "application/HTTP-SPNEGO-session-encrypted";
const BOUNDARY: &str = "Encrypted Boundary";
const DATA: &str = "application/octet-stream\r\n\x10\0\0\0";

pub struct Channel {
    link: Link,
    limit: Duration,
    authorization: Option<String>,
    session: Option<Session>,
}

impl Channel {
    pub async fn open(config: &Config, target: &WinrmTarget, tls: &Tls) -> Result<Self, Failure> {
        let url = target.endpoint().parse().map_err(|_| {
            Error::config(
                "/hostname",
                format!("{:?} is no host name", target.hostname),
            )
        })?;
        let link = Link::open(&url, tls, CONNECT_WITHIN).await?;
        let mut channel = Self {
            link,
            limit: config.receive_timeout.0,
            authorization: None,
            session: None,
        };
        let password = target.password.as_deref().unwrap_or_default();
        if target.certificate.is_some() {
            channel.authorization = Some(BY_CERTIFICATE.into());
        } else if target.basic {
            channel.authorization = Some(format!(
                "Basic {}",
                BASE64_STANDARD.encode(format!("{}:{password}", target.username))
            ));
        } else {
            let ((domain, user), certificate) = (config.account(), channel.link.certificate.take());
            let login = Login {
                domain,
                user,
                password,
                host: &target.hostname,
                certificate: certificate.as_deref(),
            };
            channel.session = Some(channel.log_in(&login).await?);
        }
        Ok(channel)
    }

    /// Whether the service answers a request that carries no credentials.
    pub async fn answers_anonymously(target: &WinrmTarget, tls: &Tls) -> bool {
        let mut tls_without_certificate = Tls::default();
        tls_without_certificate.insecure = tls.insecure;
        tls_without_certificate
            .authorities
            .clone_from(&tls.authorities);
        let Ok(url) = target.endpoint().parse() else {
            return false;
        };
        let Ok(mut link) = Link::open(&url, &tls_without_certificate, CONNECT_WITHIN).await else {
            return false;
        };
        let head = Request::post("/wsman").header("Content-Type", SOAP);
        let response = link.send(head, Bytes::new(), CONNECT_WITHIN).await;
        response.is_ok_and(|response| response.status().as_u16() < 500)
    }

    pub fn is_closed(&self) -> bool {
        self.link.is_closed()
    }

    async fn log_in(&mut self, login: &Login<'_>) -> Result<Session, Failure> {
        let refused =
            |it: &Response<Bytes>| Failure::Http(it.status().as_u16(), excerpt(it.body()));
        let response = self.negotiate(&ntlm::negotiate()).await?;
        let mut offers = response.headers().get_all("WWW-Authenticate").iter();
        let challenge = offers.find_map(|it| {
            BASE64_STANDARD
                .decode(it.as_bytes().strip_prefix(b"Negotiate ")?)
                .ok()
        });
        let answer = login.answer(&challenge.ok_or_else(|| refused(&response))?);
        let (message, session) = answer.ok_or_else(|| {
            Failure::Http(401, "it offers no NTLMv2 with 128-bit encryption".into())
        })?;
        let response = self.negotiate(&message).await?;
        if response.status().is_success() {
            Ok(session)
        } else {
            Err(refused(&response))
        }
    }

    async fn negotiate(&mut self, token: &[u8]) -> Result<Response<Bytes>, Error> {
        let authorization = format!("Negotiate {}", BASE64_STANDARD.encode(token));
        // A login has no effect, so nothing is lost with it.
        self.post(Some(authorization), SOAP, Vec::new())
            .await
            .map_err(|error| Error::machine(error.message))
    }

    async fn post(
        &mut self,
        authorization: Option<String>,
        kind: &str,
        body: Vec<u8>,
    ) -> Result<Response<Bytes>, Error> {
        let mut head = Request::post("/wsman").header("Content-Type", kind);
        if let Some(value) = authorization {
            head = head.header("Authorization", value);
        }
        self.link.send(head, body.into(), self.limit).await
    }

    /// The channel can be used again only after an answer or a fault.
    pub async fn exchange(&mut self, envelope: &str) -> Result<Answer, Failure> {
        let (kind, body) = match &mut self.session {
            Some(session) => (
                format!(r#"multipart/encrypted;protocol="{SEALED}";boundary="{BOUNDARY}""#),
                seal(session, envelope),
            ),
            None => (SOAP.into(), envelope.into()),
        };
        let response = self.post(self.authorization.clone(), &kind, body).await?;
        let (status, body) = (response.status().as_u16(), response.body());
        match self.session.as_mut().map(|session| unseal(session, body)) {
            None => Answer::read(status, body),
            Some(Some(plain)) => Answer::read(status, &plain),
            Some(None) if status == 200 => {
                Err(Failure::Http(status, "the answer has no valid seal".into()))
            }
            Some(None) => Err(Failure::Http(status, excerpt(body))),
        }
    }
}

fn seal(session: &mut Session, envelope: &str) -> Vec<u8> {
    let head = format!(
        "--{BOUNDARY}\r\n\tContent-Type: {SEALED}\r\n\tOriginalContent: type={SOAP};Length={}\r\n\
         --{BOUNDARY}\r\n\tContent-Type: {DATA}",
        envelope.len()
    );
    [
        head.into(),
        session.seal(envelope.as_bytes()),
        format!("--{BOUNDARY}--\r\n").into(),
    ]
    .concat()
}

fn unseal(session: &mut Session, body: &[u8]) -> Option<Vec<u8>> {
    let start = body
        .windows(DATA.len())
        .position(|it| it == DATA.as_bytes())?;
    let head = String::from_utf8_lossy(&body[..start]);
    let length: usize = head
        .split_once("Length=")?
        .1
        .lines()
        .next()?
        .trim()
        .parse()
        .ok()?;
    session.unseal(body[start + DATA.len()..].get(..length.checked_add(16)?)?)
}
