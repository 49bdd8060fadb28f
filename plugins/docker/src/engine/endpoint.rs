//! Where the engine is: the section's `socket`, `DOCKER_HOST`, contexts, the usual sockets.

use std::path::{Path, PathBuf};

use banquet_sdk::{Error, Result};
use banquet_system::os;
use serde::Deserialize;

use crate::engine::client_config;
use crate::engine::client_config::ClientConfig;
use crate::engine::ssh;

/// The address of an engine.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Endpoint {
    /// `unix:///path`, `npipe:////./pipe/name`, `tcp://host:port`, `http(s)://host:port` or
    /// `ssh://[user@]host[:port][/socket]`.
    pub host: String,
    /// Directory with `ca.pem`, `cert.pem` and `key.pem`, where the connection is encrypted.
    pub certificates: Option<PathBuf>,
    /// Where the address came from, for people (`DOCKER_HOST`).
    pub origin: String,
}

/// What the address depends on, apart from the section: replaced in tests.
pub struct Surroundings<'a> {
    /// Looks up a variable of the environment; empty counts as unset.
    pub variable: &'a dyn Fn(&str) -> Option<String>,
    /// Whether a socket exists.
    pub exists: &'a dyn Fn(&Path) -> bool,
}

impl Surroundings<'_> {
    /// The process's own.
    pub fn real() -> Self {
        Self {
            variable: &|name| std::env::var(name).ok().filter(|value| !value.is_empty()),
            exists: &|path| path.exists(),
        }
    }

    fn home(&self) -> Option<PathBuf> {
        (self.variable)("HOME")
            .or_else(|| (self.variable)("USERPROFILE"))
            .map(PathBuf::from)
    }

    /// Directory of Docker's configuration: `DOCKER_CONFIG` or `~/.docker`.
    pub fn docker_config(&self) -> Option<PathBuf> {
        (self.variable)("DOCKER_CONFIG")
            .map(PathBuf::from)
            .or_else(|| Some(self.home()?.join(".docker")))
    }

    /// Directory with the certificates for encrypted connections.
    pub fn certificates(&self) -> Option<PathBuf> {
        let directory = (self.variable)("DOCKER_CERT_PATH").map(PathBuf::from);
        // The state keeps it for commands that run in another directory.
        std::path::absolute(directory.or_else(|| self.docker_config())?).ok()
    }

    /// Sockets on which engines usually listen. The first that exists is used.
    fn usual_sockets(&self) -> Vec<PathBuf> {
        let runtime = (self.variable)("XDG_RUNTIME_DIR").map(PathBuf::from);
        let temporary = (self.variable)("TMPDIR").map(PathBuf::from);
        let home = self.home();
        let in_home = |path: &str| home.as_ref().map(|home| home.join(path));
        [
            Some(PathBuf::from("/var/run/docker.sock")),
            runtime.as_ref().map(|dir| dir.join("docker.sock")),
            in_home(".docker/run/docker.sock"),
            runtime.as_ref().map(|dir| dir.join("podman/podman.sock")),
            Some(PathBuf::from("/run/podman/podman.sock")),
            // Docker Desktop on Linux, OrbStack, Colima and Rancher Desktop.
            in_home(".docker/desktop/docker.sock"),
            in_home(".orbstack/run/docker.sock"),
            in_home(".colima/default/docker.sock"),
            in_home(".config/colima/default/docker.sock"),
            in_home(".rd/docker.sock"),
            // The machine of Podman 5, and that of Podman 4.
            temporary.map(|dir| dir.join("podman/podman-machine-default-api.sock")),
            in_home(".local/share/containers/podman/machine/podman.sock"),
        ]
        .into_iter()
        .flatten()
        .collect()
    }
}

impl Endpoint {
    /// The engine to use. `socket` is the section's key, which comes before everything else.
    pub fn find(socket: Option<&str>, around: &Surroundings) -> Result<Self> {
        if let Some(host) = socket {
            return Self::plain(host, "the key socket", around);
        }
        if let Some(host) = (around.variable)("DOCKER_HOST") {
            return Self::plain(&host, "DOCKER_HOST", around);
        }
        let config = around.docker_config();
        let context = match (around.variable)("DOCKER_CONTEXT") {
            Some(name) => Some((name, "DOCKER_CONTEXT")),
            None => current_context(config.as_deref()).map(|name| (name, "the current context")),
        };
        match (context, config) {
            (Some((name, origin)), Some(config)) if name != "default" => {
                from_context(&config, &name, origin)
            }
            _ => Self::usual(around),
        }
    }

    fn plain(host: &str, origin: &str, around: &Surroundings) -> Result<Self> {
        let is_set = |name: &str| (around.variable)(name).is_some();
        let encrypted = host.starts_with("https://")
            || (host.starts_with("tcp://")
                && (is_set("DOCKER_TLS_VERIFY") || is_set("DOCKER_TLS")));
        let certificates = encrypted.then(|| around.certificates()).flatten();
        Self::checked(host, certificates, origin)
    }

    fn checked(host: &str, certificates: Option<PathBuf>, origin: &str) -> Result<Self> {
        let schemes = [
            "unix://", "npipe://", "tcp://", "http://", "https://", "ssh://",
        ];
        let slashed = host.replace('\\', "/");
        let host = if slashed.starts_with("//./pipe/") {
            format!("npipe://{slashed}")
        } else if host.starts_with('/') {
            format!("unix://{host}")
        } else {
            host.to_owned()
        };
        if let Some(Err(problem)) = host.strip_prefix("ssh://").map(ssh::Address::parse) {
            let message = format!("the ssh address of the engine ({origin}) is wrong: {problem}");
            return Err(Error::config("/socket", message)
                .hint("Write ssh://[USER@]HOST[:PORT][/SOCKET], and log in with a key."));
        }
        if !schemes.iter().any(|scheme| host.starts_with(scheme)) {
            return Err(Error::config(
                "/socket",
                format!("'{host}' ({origin}) is no address of an engine"),
            )
            .hint("Write unix:///PATH, tcp://HOST:PORT or ssh://USER@HOST."));
        }
        if host.starts_with("unix://") {
            let feature = format!("the Unix socket of '{host}' ({origin})");
            os::needs_unix(
                &feature,
                "Write npipe:////./pipe/docker_engine or tcp://HOST:PORT.",
            )?;
        }
        Ok(Self {
            host,
            certificates,
            origin: origin.to_owned(),
        })
    }

    fn usual(around: &Surroundings) -> Result<Self> {
        // Docker Desktop, Rancher Desktop and Podman all listen there.
        if os::IS_WINDOWS {
            return Self::checked("npipe:////./pipe/docker_engine", None, "the usual place");
        }
        let sockets = around.usual_sockets();
        if let Some(path) = sockets.iter().find(|path| (around.exists)(path)) {
            return Self::checked(
                &format!("unix://{}", path.display()),
                None,
                "the usual place",
            );
        }
        let tried: Vec<String> = sockets
            .iter()
            .map(|path| path.display().to_string())
            .collect();
        let message = format!("find a container engine: no socket at {}", tried.join(", "));
        let is_installed = |name| os::on_given_path(name, (around.variable)("PATH")).is_some();
        if !["docker", "dockerd", "podman"]
            .into_iter()
            .any(is_installed)
        {
            return Err(Error::unsupported(message)
                .hint("Neither Docker nor Podman is on the PATH. Install one, and start it.")
                .hint("If the engine is elsewhere, set DOCKER_HOST or the driver's key socket."));
        }
        Err(Error::machine(message)
        .hint(if os::IS_LINUX {
            "Start Docker (dockerd, or systemctl start docker) or Podman (podman system service)."
        } else {
            "Start Docker Desktop, OrbStack, Colima (colima start) or Podman (podman machine start)."
        })
        .hint("Where the engine is elsewhere, set DOCKER_HOST or the driver's key socket."))
    }

    /// The same, encrypted with these certificates unless it has others or is no engine of the network.
    #[must_use]
    pub fn encrypted(mut self, certificates: Option<PathBuf>) -> Self {
        if self.certificates.is_none() && self.remote_host().is_some() && self.ssh().is_none() {
            self.certificates = certificates;
        }
        self
    }

    /// The host name or address of an engine that is reached over the network.
    pub fn remote_host(&self) -> Option<&str> {
        self.host_and_port().map(|(host, _)| host)
    }

    fn host_and_port(&self) -> Option<(&str, Option<&str>)> {
        let (scheme, rest) = self.host.split_once("://")?;
        if !["tcp", "http", "https", "ssh"].contains(&scheme) {
            return None;
        }
        let server = rest.split('/').next()?.rsplit('@').next()?;
        let (host, port) = match server.rsplit_once(':') {
            Some((host, port)) if !server.ends_with(']') => (host, Some(port)),
            _ => (server, None),
        };
        Some((host.trim_matches(['[', ']']), port))
    }

    pub fn ssh(&self) -> Option<ssh::Address> {
        ssh::Address::parse(self.host.strip_prefix("ssh://")?).ok()
    }

    /// The address in the form that the `docker` command accepts. HTTP is `tcp://` with a port.
    pub fn docker_host(&self) -> String {
        let Some(((scheme, rest), (_, port))) =
            self.host.split_once("://").zip(self.host_and_port())
        else {
            return self.host.clone();
        };
        let default = match scheme {
            "ssh" => return self.host.clone(),
            "http" => 80,
            "https" => 443,
            _ if self.certificates.is_some() => 2376,
            _ => 2375,
        };
        match port {
            Some(_) => format!("tcp://{rest}"),
            None => {
                let (server, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
                format!("tcp://{server}:{default}{path}")
            }
        }
    }
}

fn current_context(config: Option<&Path>) -> Option<String> {
    client_config::text(&ClientConfig::load(config).root, "currentContext").map(String::from)
}

/// The engine of a context, which Docker keeps in `contexts/meta/<hash of the name>/meta.json` and
/// `contexts/tls/<the same>/docker/`.
fn from_context(config: &Path, name: &str, origin: &str) -> Result<Endpoint> {
    #[derive(Deserialize)]
    #[serde(rename_all = "PascalCase")]
    struct Meta {
        name: String,
        #[serde(default)]
        endpoints: std::collections::HashMap<String, Address>,
    }
    #[derive(Deserialize)]
    #[serde(rename_all = "PascalCase")]
    struct Address {
        host: Option<String>,
    }
    let contexts = config.join("contexts");
    let mut known = Vec::new();
    for entry in std::fs::read_dir(contexts.join("meta"))
        .into_iter()
        .flatten()
        .flatten()
    {
        let text = std::fs::read(entry.path().join("meta.json")).unwrap_or_default();
        let Ok(meta) = serde_json::from_slice::<Meta>(&text) else {
            continue;
        };
        if meta.name != name {
            known.push(meta.name);
            continue;
        }
        let host = meta
            .endpoints
            .get("docker")
            .and_then(|docker| docker.host.clone());
        let host = host.ok_or_else(|| {
            Error::machine(format!(
                "use the context '{name}': it names no engine of Docker"
            ))
        })?;
        let certificates = contexts.join("tls").join(entry.file_name()).join("docker");
        let certificates = certificates.is_dir().then_some(certificates);
        return Endpoint::checked(&host, certificates, &format!("{origin} '{name}'"));
    }
    known.sort();
    Err(Error::machine(format!(
        "use the context '{name}' ({origin}): there is none"
    ))
    .hint(format!("Contexts here: default {}.", known.join(" ")))
    .hint("docker context ls shows them; unset DOCKER_CONTEXT to use the default."))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn find(
        socket: Option<&str>,
        variables: &[(&str, &str)],
        sockets: &[&str],
    ) -> Result<Endpoint> {
        let around = Surroundings {
            variable: &|name| {
                let found = variables.iter().find(|(known, _)| *known == name);
                found.map(|(_, value)| (*value).to_owned())
            },
            exists: &|path| sockets.iter().any(|socket| Path::new(socket) == path),
        };
        Endpoint::find(socket, &around)
    }

    #[test]
    fn the_key_comes_before_the_environment() {
        let endpoint = find(
            Some("unix:///a.sock"),
            &[("DOCKER_HOST", "unix:///b.sock")],
            &[],
        )
        .unwrap();
        assert_eq!(endpoint.host, "unix:///a.sock");
        let endpoint = find(None, &[("DOCKER_HOST", "/b.sock")], &[]).unwrap();
        assert_eq!(endpoint.host, "unix:///b.sock");
        assert_eq!(endpoint.origin, "DOCKER_HOST");
    }

    #[test]
    fn docker_comes_before_podman_and_its_absence_is_explained() {
        let variables = [("XDG_RUNTIME_DIR", "/run/user/7"), ("HOME", "/nowhere")];
        for socket in [".orbstack/run/docker.sock", ".colima/default/docker.sock"] {
            let socket = format!("/nowhere/{socket}");
            let found = find(None, &variables, &[&socket]).unwrap();
            assert_eq!(found.host, format!("unix://{socket}"));
        }
        let pipe = find(Some(r"\\.\pipe\podman"), &variables, &[]).unwrap();
        assert_eq!(pipe.host, "npipe:////./pipe/podman");
        let podman = "/run/user/7/podman/podman.sock";
        let both = find(None, &variables, &[podman, "/var/run/docker.sock"]).unwrap();
        assert_eq!(both.host, "unix:///var/run/docker.sock");
        let one = find(None, &variables, &[podman]).unwrap();
        assert_eq!(one.host, format!("unix://{podman}"));
        let error = find(None, &variables, &[]).unwrap_err();
        assert!(error.message.contains(podman), "{error}");
        assert_eq!(error.kind, banquet_sdk::ErrorKind::Unsupported);
        let programs = banquet_test_kit::Directory::with_prefix("programs");
        programs.write_script("docker", "");
        let error = find(None, &[("PATH", programs.path().to_str().unwrap())], &[]).unwrap_err();
        assert_eq!(error.kind, banquet_sdk::ErrorKind::Machine);
        assert!(error.hints[0].starts_with("Start Docker"));
    }

    #[test]
    fn certificates_for_an_encrypted_engine() {
        let variables = [
            ("DOCKER_HOST", "tcp://10.0.0.1:2376"),
            ("DOCKER_TLS_VERIFY", "1"),
            ("DOCKER_CERT_PATH", "/certs"),
        ];
        let endpoint = find(None, &variables, &[]).unwrap();
        assert_eq!(endpoint.certificates, Some("/certs".into()));
        assert_eq!(endpoint.remote_host(), Some("10.0.0.1"));
        let plain = find(None, &variables[..1], &[]).unwrap();
        assert_eq!(plain.certificates, None);
    }

    #[test]
    fn an_engine_of_the_network_is_encrypted_where_the_section_says_so() {
        let encrypted = |socket| {
            let found = find(Some(socket), &[], &[]).unwrap();
            found.encrypted(Some("/certs".into())).certificates
        };
        assert_eq!(encrypted("tcp://10.0.0.1:2376"), Some("/certs".into()));
        assert_eq!(encrypted("unix:///a.sock"), None);
        assert_eq!(encrypted("ssh://lab"), None);
    }

    #[test]
    fn wrong_addresses_are_named() {
        assert!(find(Some("ftp://x"), &[], &[]).unwrap_err().key.is_some());
        let error = find(Some("ssh://me:secret@host"), &[], &[]).unwrap_err();
        assert!(error.message.contains("password") && !error.message.contains("secret"));
    }

    #[test]
    fn network_addresses_get_the_default_port_of_their_protocol() {
        let tls = [("DOCKER_TLS_VERIFY", "1"), ("DOCKER_CERT_PATH", "/certs")];
        for (socket, variables, expected, host) in [
            ("tcp://lab", &[][..], "tcp://lab:2375", "lab"),
            ("tcp://[::1]", &tls, "tcp://[::1]:2376", "::1"),
            ("https://lab:9", &tls, "tcp://lab:9", "lab"),
            ("ssh://me@lab/run/e", &tls, "ssh://me@lab/run/e", "lab"),
        ] {
            let endpoint = find(Some(socket), variables, &[]).unwrap();
            assert_eq!(endpoint.docker_host(), expected);
            assert_eq!(endpoint.remote_host(), Some(host));
        }
    }

    fn with_context() -> tempfile::TempDir {
        let config = tempfile::tempdir().unwrap();
        let meta = config.path().join("contexts/meta/abc");
        let tls = config.path().join("contexts/tls/abc/docker");
        std::fs::create_dir_all(&meta).unwrap();
        std::fs::create_dir_all(tls).unwrap();
        std::fs::write(
            meta.join("meta.json"),
            r#"{"Name":"lab","Metadata":{},"Endpoints":{"docker":{"Host":"tcp://lab:2376","SkipTLSVerify":false}}}"#,
        )
        .unwrap();
        config
    }

    #[test]
    fn contexts_by_variable_and_by_configuration() {
        let config = with_context();
        let path = config.path().to_str().unwrap();
        let lab = find(
            None,
            &[("DOCKER_CONFIG", path), ("DOCKER_CONTEXT", "lab")],
            &[],
        )
        .unwrap();
        assert_eq!(lab.host, "tcp://lab:2376");
        assert_eq!(
            lab.certificates,
            Some(config.path().join("contexts/tls/abc/docker"))
        );
        std::fs::write(
            config.path().join("config.json"),
            r#"{"currentContext":"lab"}"#,
        )
        .unwrap();
        let current = find(None, &[("DOCKER_CONFIG", path)], &[]).unwrap();
        assert_eq!(current.host, lab.host);
        let variables = [("DOCKER_CONFIG", path), ("DOCKER_CONTEXT", "default")];
        let default = find(None, &variables, &["/var/run/docker.sock"]).unwrap();
        assert_eq!(default.host, "unix:///var/run/docker.sock");
    }

    #[test]
    fn an_unknown_context_names_those_that_are_there() {
        let config = with_context();
        let path = config.path().to_str().unwrap();
        let variables = [("DOCKER_CONFIG", path), ("DOCKER_CONTEXT", "lob")];
        let error = find(None, &variables, &[]).unwrap_err();
        assert!(error.hints[0].contains("lab"), "{:?}", error.hints);
    }
}
