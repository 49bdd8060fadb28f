//! Sets up the login of a prepared container after each start: the user, its key, and sshd.
//!
//! The key is not a part of the image, so the image stays valid if `.kitchen` is removed.

use std::time::Duration;

use banquet_sdk::{Connection, Context, Error, Exec, Result, State};
use banquet_sdk_tools::shell::login::engine_replaces_ssh;
use banquet_system::process::Collect;
use bollard::models::ContainerInspectResponse;
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::net::TcpStream;

use super::key::KeyFiles;
use super::{SSH_PORT, first_process};
use crate::config::spec::Spec;
use crate::containers::{boot, container};
use crate::engine::client::blocking;
use crate::engine::endpoint::Endpoint;

/// State key of the [`Login`]. Only prepared containers have it.
const LOGIN: &str = "docker_login";
pub const USERNAME: &str = "username";
pub const STATE_KEYS: [&str; 5] = [LOGIN, USERNAME, "port", "ssh_key", "image_id"];

/// How long a published port may take to accept a connection.
const CONNECT: Duration = Duration::from_secs(1);

/// Prints what the container has, one `name=value` a line. A Dockerfile may provide none of it.
const PROBE: &str = r#"
while IFS=: read -r name _ _ _ _ home _; do
    [ "$name" != "$LOGIN_USER" ] || echo "home=$home"
done </etc/passwd
[ -z "$TRANSPORT_USER" ] || id "$TRANSPORT_USER" >/dev/null 2>&1 || echo "absent=$TRANSPORT_USER"
[ ! -x /bin/bash ] || echo shell=/bin/bash
[ ! -x /usr/sbin/sshd ] || echo sshd=yes
"#;

const AUTHORIZE: &str = r#"
set -e
keys=$LOGIN_HOME/.ssh/authorized_keys
if ! grep -qxF "$PUBLIC_KEY" "$keys" 2>/dev/null; then
    umask 077
    mkdir -p "$LOGIN_HOME/.ssh"
    printf '\n%s\n' "$PUBLIC_KEY" >>"$keys"
    chown "$LOGIN_USER" "$LOGIN_HOME/.ssh" "$keys"
fi
"#;

/// The directory and shell in which the transport runs commands, to imitate an ssh login.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub struct Login {
    /// The home of the user, if the image has no working directory.
    pub directory: Option<String>,
    pub shell: Option<String>,
    /// The transport's `username`, if the container lacks it: it is meant for another driver.
    pub absent_user: Option<String>,
}

impl Login {
    pub fn of(state: &State) -> Option<Self> {
        serde_json::from_value(state.get(LOGIN)?.clone()).ok()
    }

    pub fn save(&self, state: &mut State) {
        state.set(LOGIN, json!(self));
    }
}

/// A container that has just started.
pub struct Started<'a> {
    pub cx: &'a Context,
    pub spec: &'a Spec,
    pub endpoint: &'a Endpoint,
    pub container: &'a ContainerInspectResponse,
    /// Whether the workstation reaches the address of the container.
    pub is_direct: bool,
    pub connection: &'a dyn Connection,
}

impl Started<'_> {
    pub async fn set_up_login(&self, state: &mut State) -> Result<()> {
        let user = self.spec.username();
        let probe = Exec::new(PROBE).var("LOGIN_USER", user);
        let probe = probe.var("TRANSPORT_USER", self.transport_user());
        let output = self
            .run_as_root(probe, "look for the user and sshd")
            .await?;
        let fact = |name: &str| {
            let mut lines = output.lines();
            lines.find_map(|line| Some(line.strip_prefix(name)?.strip_prefix('=')?.to_owned()))
        };
        let Some(home) = fact("home") else {
            let note = format!("the image has no user {user}, so commands run as the image's user");
            self.cx.note(note).await;
            // kitchen-docker's transport always uses bash.
            let login = Login {
                shell: fact("shell").filter(|_| self.cx.identity.cluster.is_none()),
                ..Login::default()
            };
            login.save(state);
            return state.checkpoint();
        };
        let config = self.container.config.as_ref();
        let directory = config.and_then(|it| it.working_dir.as_deref());
        let login = Login {
            directory: Some(home.clone()).filter(|_| directory.is_none_or(str::is_empty)),
            shell: fact("shell"),
            absent_user: fact("absent"),
        };
        if engine_replaces_ssh(self.cx) {
            let directory = directory.filter(|it| !it.is_empty() && *it != home);
            self.warn_of_differences(&login, directory).await;
        }
        login.save(state);
        state.set(USERNAME, user);
        state.set("image_id", self.container.image.clone());
        state.checkpoint()?;
        if fact("sshd").is_some() && self.spec.has_own_network() {
            self.set_up_ssh(&home, state).await?;
        }
        state.checkpoint()
    }

    /// Names the settings that count here, and not in the ssh login that Test Kitchen would use.
    async fn warn_of_differences(&self, login: &Login, directory: Option<&str>) {
        const HINT: &str = "`transport: {name: ssh}` does the same here.";
        let (user, other) = (self.spec.username(), self.transport_user());
        if !other.is_empty() && other != user && login.absent_user.is_none() {
            let warning = format!(
                "warning: commands run as {other}, the transport's `username`. Test Kitchen runs \
                 them as {user}. {HINT}"
            );
            self.cx.note(warning).await;
        }
        if let Some(directory) = directory {
            let warning = format!(
                "warning: commands start in {directory}, the working directory of the image. Test \
                 Kitchen starts them in the home of {user}. {HINT}"
            );
            self.cx.note(warning).await;
        }
    }

    /// The name in the transport's `username`; empty if there is none, or if it is a number.
    fn transport_user(&self) -> &str {
        let user = self
            .cx
            .transport_setting(USERNAME)
            .and_then(|it| it.as_str());
        let is_name = |user: &&str| super::check_user(user).is_ok();
        user.filter(is_name).unwrap_or_default()
    }

    async fn set_up_ssh(&self, home: &str, state: &mut State) -> Result<()> {
        let files = KeyFiles::of(self.cx);
        let private = files.private.display().to_string();
        let public = blocking(move || files.ensure()).await??;
        let authorize = Exec::new(AUTHORIZE)
            .var("LOGIN_USER", self.spec.username())
            .var("LOGIN_HOME", home)
            .var("PUBLIC_KEY", &public);
        self.run_as_root(authorize, "install the public key")
            .await?;
        // A command of the project starts its own sshd, which must find the port free.
        if self.spec.run_command.is_none()
            && !self.spec.keys.systemd
            && !boot::has_init(self.container)
        {
            let code = first_process::start_sshd(self.spec.sshd_is_first(self.cx));
            self.run_as_root(Exec::new(code), "start sshd").await?;
        }
        state.set("ssh_key", private);
        self.note_port(state).await;
        Ok(())
    }

    /// Prefers the container's own address in a cluster, and if the published port is on a machine
    /// that the workstation does not see, as in a job container.
    async fn note_port(&self, state: &mut State) {
        let host = container::engine_host(self.endpoint);
        let mut published =
            container::published(self.container, SSH_PORT).filter(|_| self.spec.publishes_ssh());
        if let Some(port) = published.filter(|_| self.is_direct) {
            let connecting = tokio::time::timeout(CONNECT, TcpStream::connect((host, port)));
            if self.cx.identity.cluster.is_some() || !matches!(connecting.await, Ok(Ok(_))) {
                published = None;
            }
        }
        if let Some(port) = published {
            state.set("hostname", host);
            state.set("port", port);
            return;
        }
        if let Some(address) = state.str("address").map(str::to_owned) {
            state.set("hostname", address);
        }
        state.set("port", SSH_PORT);
    }

    /// Returns the standard output.
    async fn run_as_root(&self, mut exec: Exec, doing: &str) -> Result<String> {
        exec.user = Some("0".into());
        let output = Collect::default();
        let status = self.connection.exec(&exec, &output).await?;
        let (out, err) = output.into_parts();
        if status.success() {
            return Ok(out);
        }
        let message = format!("{doing} in the container: {}", err.trim());
        Err(Error::machine(message).hint("With `prepare: false`, the image is used as it is."))
    }
}
