//! The keys of the transport (transport/winrm.rb of Test Kitchen).

use std::path::PathBuf;
use std::time::Duration;

use banquet_sdk::lenient::{self, Seconds, Text};
use banquet_sdk::{Context, Error, Result, State, WinrmTarget};
use banquet_sdk_tools::settings::seconds;
use banquet_sdk_tools::with_defaults;
use schemars::JsonSchema;
use serde::Deserialize;

/// What the driver notes under these keys wins over the settings.
const OF_DRIVER: [&str; 5] = ["hostname", "port", "username", "password", "rdp_port"];

with_defaults! {
    #[derive(Deserialize, JsonSchema)]
    #[serde(default)]
    pub struct Config {
        /// Name or address of the machine, if the driver knows none.
        pub hostname: Option<String>,
        /// Port of the service; default: 5985, with https 5986.
        #[serde(deserialize_with = "lenient::port")]
        #[schemars(schema_with = "lenient::port_schema")]
        pub port: Option<u16>,
        /// An administrator of the machine, as `NAME` or `DOMAIN\NAME`.
        #[schemars(with = "Option<String>")]
        pub username: String = "administrator".into(),
        /// Password of that user, if the driver knows none.
        pub password: Option<Text>,
        /// `negotiate` (NTLM, encrypted), `ssl` (the same over https, or `client_cert`) or `plaintext`
        /// (HTTP Basic). `kerberos` is refused.
        pub winrm_transport: String = "negotiate".into(),
        /// Scheme of the service's URL; default: `https` with `ssl`, otherwise `http`.
        pub scheme: Option<Scheme>,
        /// Whether any certificate is accepted; default: yes, as in Test Kitchen, unless `ca_trust_path`
        /// is set.
        pub no_ssl_peer_verification: Option<bool>,
        /// PEM file with the trusted authorities; default: those of the workstation.
        pub ca_trust_path: Option<PathBuf>,
        /// PEM file with a certificate that replaces user and password. It needs https, and a listener
        /// with `clientcertnegotiation=enable`.
        pub client_cert: Option<PathBuf>,
        /// PEM file with the private key of `client_cert`.
        pub client_key: Option<PathBuf>,
        /// Private RSA key of your own key pair. Drivers of clouds decrypt the password with it.
        pub ssh_key: Option<PathBuf>,
        /// Whether commands run as a scheduled task, without the limits of a remote login.
        pub elevated: bool,
        /// User of that task, such as `System`; default: `username`.
        pub elevated_username: Option<String>,
        /// Password of that user; default: `password`. Leave the value empty for a service account.
        pub elevated_password: Option<Text>,
        /// Port of Remote Desktop, for `kitchen login`; default: 3389.
        #[serde(deserialize_with = "lenient::port")]
        #[schemars(schema_with = "lenient::port_schema")]
        pub rdp_port: Option<u16>,
        /// Attempts to reach a machine that has answered before.
        pub connection_retries: u32 = 5,
        /// Seconds between two attempts.
        pub connection_retry_sleep: Seconds = seconds(1),
        /// Seconds within which the service answers a request. It does not limit commands.
        pub operation_timeout: Seconds = seconds(60),
        /// Seconds to wait for an answer; at least `operation_timeout` plus 10.
        pub receive_timeout: Seconds = seconds(70),
        /// Seconds to wait for a machine that boots.
        pub max_wait_until_ready: Seconds = seconds(600),
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Scheme {
    Http,
    Https,
}

impl Config {
    pub fn of(cx: &Context, state: &State) -> Result<Self> {
        let mut section = cx.section.written();
        let noted = state
            .values()
            .iter()
            .filter(|(key, value)| OF_DRIVER.contains(&key.as_str()) && !value.is_null());
        section
            .values
            .extend(noted.map(|(key, value)| (key.clone(), value.clone())));
        let mut config: Self = section.parse()?;
        config.winrm_transport = config.winrm_transport.trim_start_matches(':').into();
        if !cx.section.values.contains_key("elevated_password") {
            config.elevated_password.clone_from(&config.password);
        }
        for path in [
            &mut config.ca_trust_path,
            &mut config.client_cert,
            &mut config.client_key,
        ]
        .into_iter()
        .flatten()
        {
            *path = cx.root.join(&path);
        }
        config.receive_timeout.0 = config.receive_timeout.0.max(
            config
                .operation_timeout
                .0
                .saturating_add(Duration::from_secs(10)),
        );
        config.check()?;
        Ok(config)
    }

    fn check(&self) -> Result<()> {
        let wrong = |message: String| Error::config("/winrm_transport", message);
        match self.winrm_transport.as_str() {
            "negotiate" | "plaintext" | "ssl" => {}
            mode @ ("kerberos" | "credssp") => {
                return Err(wrong(format!("{mode} is not supported")).hint(
                    "Use `negotiate` with `username: DOMAIN\\NAME`. With `elevated: true`, \
                     commands reach other machines as that user.",
                ));
            }
            mode => {
                return Err(wrong(format!(
                    "{mode:?} is none of negotiate, plaintext, ssl and kerberos"
                )));
            }
        }
        match (&self.client_cert, &self.client_key) {
            (Some(_), None) => Err(Error::config("/client_cert", "`client_key` is missing")),
            (None, Some(_)) => Err(Error::config("/client_key", "`client_cert` is missing")),
            (Some(_), _) if !self.is_secure() => Err(Error::config(
                "/client_cert",
                "a certificate needs `winrm_transport: ssl`",
            )),
            _ => Ok(()),
        }
    }

    fn is_secure(&self) -> bool {
        self.scheme
            .map_or(self.winrm_transport == "ssl", |it| it == Scheme::Https)
    }

    /// The domain, which may be empty, and the name of the user.
    pub fn account(&self) -> (&str, &str) {
        self.username
            .split_once('\\')
            .unwrap_or(("", &self.username))
    }

    pub fn target(&self) -> Result<WinrmTarget> {
        let unknown = || {
            Error::config("/hostname", "the driver gives no address of the machine")
                .hint("Set `hostname` of the transport.")
        };
        let usual_port = if self.is_secure() { 5986 } else { 5985 };
        Ok(WinrmTarget {
            hostname: self.hostname.clone().ok_or_else(unknown)?,
            port: self.port.unwrap_or(usual_port),
            username: self.username.clone(),
            password: self.password.clone().map(|it| it.0),
            ssl: self.is_secure(),
            verify: !self
                .no_ssl_peer_verification
                .unwrap_or(self.ca_trust_path.is_none()),
            basic: self.winrm_transport == "plaintext",
            certificate: self.client_cert.clone().zip(self.client_key.clone()),
        })
    }
}
