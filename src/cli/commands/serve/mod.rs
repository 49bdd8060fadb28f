//! `kitchen serve`: checks the options, and starts the server.

pub(crate) mod helper;

use std::net::{SocketAddr, ToSocketAddrs};
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, ValueHint};

use crate::cli::args::duration;
use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::runtime::runtime;
use crate::serve::{self, Options, PublicUrl, StartError};

#[derive(Args, Clone, Debug)]
pub struct Serve {
    /// The directories of the projects [default: the working directory]
    #[arg(value_name = "DIR", value_hint = ValueHint::DirPath)]
    projects: Vec<PathBuf>,
    /// The address and the port; port 0 takes a free one [default: 127.0.0.1:7780, or a free port]
    #[arg(long, value_name = "ADDRESS", value_parser = address)]
    listen: Option<SocketAddr>,
    /// A file with one token per line: `NAME TOKEN`, or `NAME TOKEN read-only`
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    token_file: Option<PathBuf>,
    /// A YAML file with the variables and the webhook of each project, and the sites
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    config: Option<PathBuf>,
    /// The certificate chain for HTTPS, as PEM
    #[arg(long, value_name = "FILE", requires = "tls_key", value_hint = ValueHint::FilePath)]
    tls_cert: Option<PathBuf>,
    /// Its private key, as PEM
    #[arg(long, value_name = "FILE", requires = "tls_cert", value_hint = ValueHint::FilePath)]
    tls_key: Option<PathBuf>,
    /// Allow plain HTTP on any address, because a proxy in front adds TLS
    #[arg(long)]
    behind_proxy: bool,
    /// The URL under which people reach the server; other host names are refused
    #[arg(long, value_name = "URL")]
    public_url: Option<PublicUrl>,
    /// The number of runs that may wait in each project
    #[arg(long, value_name = "N", default_value = "32", value_parser = clap::value_parser!(u32).range(1..))]
    max_queued: u32,
    /// How long a run may take to end in order after a cancel or SIGTERM
    #[arg(long, value_name = "DURATION", default_value = "5m", value_parser = duration)]
    grace: Duration,
    /// In a pod of Kubernetes: stand by until this replica holds the Lease of this name
    #[arg(long, value_name = "NAME")]
    lease: Option<String>,
}

pub fn serve(args: &Serve) -> Result<Exit, CliError> {
    let tls = args.tls_cert.clone().zip(args.tls_key.clone());
    let exposed = args.listen.filter(|it| !it.ip().is_loopback());
    if let Some(address) = exposed.filter(|_| tls.is_none() && !args.behind_proxy) {
        return Err(CliError::usage(
            format!("on {address}, tokens would cross the network unencrypted"),
            ["Add `--tls-cert` and `--tls-key`, or `--behind-proxy` if a proxy in front adds TLS."],
        ));
    }
    let options = Options {
        projects: args.projects.clone(),
        listen: args.listen,
        token_file: args.token_file.clone(),
        config: args.config.clone(),
        tls,
        public_url: args.public_url.clone(),
        max_queued: args.max_queued as usize,
        grace: args.grace,
        lease: args.lease.clone(),
    };
    let served = runtime()?.block_on(serve::run(options));
    served.map(|()| Exit::Success).map_err(|error| {
        let (exit, message) = match error {
            StartError::Settings(message) => (Exit::Usage, message),
            StartError::System(message) => (Exit::Infrastructure, message),
        };
        CliError::new(exit, message, None::<String>)
    })
}

/// `HOST:PORT`, or a port of the loopback.
fn address(text: &str) -> Result<SocketAddr, String> {
    if let Ok(port) = text.trim_start_matches(':').parse::<u16>() {
        return Ok(([127, 0, 0, 1], port).into());
    }
    let found = text.to_socket_addrs().ok();
    let preferred = found.and_then(|all| all.min_by_key(SocketAddr::is_ipv6));
    preferred.ok_or_else(|| "write an address with a port, such as 127.0.0.1:7780".into())
}
