//! The transport: reaches containers through their engine.

use std::io::{IsTerminal, stdin};
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use banquet_macros::async_trait;
use banquet_sdk::{
    Connection, ContainerTarget, Context, Error, LoginCommand, PluginInfo, Result, Section, State,
    Status, Target, Transport, lenient,
};
use banquet_sdk_tools::shell::container::LOGIN;
use banquet_system::os::on_path;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;

use crate::access::connection::ToContainer;
use crate::access::exec::Place;
use crate::config::flavor::Flavor;
use crate::config::values::Variables;
use crate::config::{expand, warnings};
use crate::containers::find;
use crate::containers::find::ID;
use crate::containers::{boot, container};
use crate::engine::client as engine;
use crate::engine::client::{ASK_AGAIN, Engine, Engines, Patience};
use crate::engine::endpoint::Endpoint;
use crate::engine::errors::gone;
use crate::images::prepare::login;
use crate::images::prepare::login::Login;
use crate::networks::reach::Reach;

/// Longest wait for a container to run, in seconds, where the section says nothing.
const CONNECTION_TIMEOUT: u64 = 60;

/// Settings of the transport `docker`.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct TransportSettings {
    /// User that runs commands; default: the one that `prepare` adds, else the image's.
    pub username: Option<String>,
    /// Directory in which commands run; default: the image's, else with `prepare` the user's home.
    pub working_dir: Option<String>,
    /// Variables of every command.
    pub env_variables: Variables,
    /// Longest wait for the container to run, in seconds; default: 60.
    #[serde(deserialize_with = "lenient::whole_seconds")]
    #[schemars(with = "Option<lenient::Seconds>")]
    pub connection_timeout: Option<u64>,
    /// Program for `kitchen login`; default: `docker`, else `podman`.
    pub login_command: Option<String>,
    /// Address of the engine; default: the one that the driver used.
    pub socket: Option<String>,
    /// kitchen-dokken's name for `socket`.
    pub docker_host_url: Option<String>,
    /// Longest time the engine may take to begin an answer, in seconds; default: 3600.
    #[serde(deserialize_with = "lenient::whole_seconds")]
    #[schemars(with = "Option<lenient::Seconds>")]
    pub read_timeout: Option<u64>,
    /// Time limit in seconds for simple requests to the engine; default: 60.
    #[serde(deserialize_with = "lenient::whole_seconds")]
    #[schemars(with = "Option<lenient::Seconds>")]
    pub answer_timeout: Option<u64>,
}

impl TransportSettings {
    fn socket(&self) -> Option<&str> {
        self.socket.as_deref().or(self.docker_host_url.as_deref())
    }
}

/// Reaches containers of Docker or Podman. What it keeps are connections to engines.
#[derive(Clone, Debug, Default)]
pub struct DockerTransport {
    pub(crate) engines: Arc<Engines>,
    pub(crate) reach: Arc<Reach>,
    pub(crate) flavor: Flavor,
}

/// Keys of kitchen-dokken's transport that transport `docker` does not have (transport/dokken.rb).
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
struct DokkenKeys {
    /// Without effect: the engine is asked.
    docker_info: Value,
    /// Without effect: files go through the engine.
    host_ip_override: Value,
    /// Without effect: uploads have no time limit.
    write_timeout: Value,
}

/// Keys of kitchen-docker_cli's transport.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
struct CliKeys {
    /// Without effect: no command line is needed.
    docker_base: Value,
    /// Without effect, as `docker_base`.
    host: Value,
    /// Without effect, as `docker_base`.
    lxc_driver: Value,
    /// Without effect, as `docker_base`.
    lxc_attach_base: Value,
    /// Without effect, as `docker_base`.
    lxc_console_base: Value,
    /// Without effect, as `docker_base`.
    no_docker_cp: Value,
}

#[async_trait]
impl Transport for DockerTransport {
    fn info(&self) -> PluginInfo {
        let summary = "commands and files through the engine's API";
        let info = PluginInfo::of::<TransportSettings>(self.flavor.name(), summary);
        match self.flavor {
            Flavor::Docker => info,
            Flavor::Dokken => info.with::<DokkenKeys>(),
            Flavor::Cli => info.with::<CliKeys>(),
        }
    }

    fn check(&self, cx: &Context) -> Result<()> {
        cx.needs_posix("transport docker")?;
        let (_, findings) = self.expanded(cx);
        findings.errors.into_iter().next().map_or(Ok(()), Err)
    }

    fn warnings(&self, cx: &Context) -> Vec<Error> {
        match self.flavor {
            Flavor::Cli => warnings::of_cli_transport(cx),
            Flavor::Docker => [self.expanded(cx).1.warnings, warnings::of_ssh_keys(cx)].concat(),
            Flavor::Dokken => self.expanded(cx).1.warnings,
        }
    }

    async fn connect(&self, cx: &Context, state: &State) -> Result<Box<dyn Connection>> {
        let settings = self.settings(cx, state)?;
        let container = noted(state)?;
        let engine = self.engine(cx, &settings, state).await?;
        let limit = Duration::from_secs(settings.connection_timeout.unwrap_or(CONNECTION_TIMEOUT));
        let is_service = cx.plugins.driver == banquet_stack::compose::NAME;
        let of_container = cx.poll(
            "waiting for the container to run",
            ASK_AGAIN,
            limit,
            || async {
                let found = find::inspect(&engine, &container).await?.ok_or_else(gone)?;
                match container::status(&found) {
                    Status::Running => Ok(Some(found.config.and_then(|it| it.env))),
                    Status::Paused => Err(Error::machine(
                        "run commands in the container: it is paused",
                    )),
                    Status::Stopped if container::has_ended(&found) => {
                        let exit = boot::describe_exit(&engine, &container, &found).await;
                        let error =
                            Error::machine(format!("run commands in the container: it {exit}"));
                        if is_service {
                            return Err(error);
                        }
                        let name = &cx.identity.instance;
                        Err(error.hint(format!(
                            "`kitchen create {name}` starts it again. If it ends at once, see what \
                             `run_command` does."
                        )))
                    }
                    _ => Ok(None),
                }
            },
        );
        let mut proxies =
            crate::networks::proxy_bypass::parse(of_container.await?.iter().flatten());
        let variables = &settings.env_variables.0;
        proxies.extend(variables.clone());
        Ok(Box::new(ToContainer {
            engine,
            reach: self.reach.clone(),
            identity: cx.identity.clone(),
            container,
            place: Place {
                user: settings.username,
                directory: settings.working_dir,
                environment: variables.iter().map(|(k, v)| format!("{k}={v}")).collect(),
                login_shell: Login::of(state).and_then(|login| login.shell),
                proxies,
                ..Place::default()
            },
            output: cx.output.clone(),
            is_service,
        }))
    }

    async fn login(&self, cx: &Context, state: &State) -> Result<LoginCommand> {
        let settings = self.settings(cx, state)?;
        let container = noted(state)?;
        let endpoint = engine::endpoint(state, settings.socket())?;
        // The command logs in by itself.
        if endpoint.ssh().is_none() {
            self.engine(cx, &settings, state).await?;
        }
        let program = match &settings.login_command {
            Some(program) => program.clone(),
            None => ["docker", "podman"]
                .into_iter()
                .find(|program| on_path(program).is_some())
                .map(String::from)
                .ok_or_else(|| {
                    Error::machine("find docker or podman for a terminal in the container")
                        .hint("Install the docker command line, or use kitchen exec.")
                })?,
        };
        let mut command = Command::new(&program);
        command.args(engine_arguments(&program, &endpoint));
        command.args(["exec", if stdin().is_terminal() { "-it" } else { "-i" }]);
        if let Some(user) = &settings.username {
            command.args(["-u", user]);
        }
        if let Some(directory) = &settings.working_dir {
            command.args(["-w", directory]);
        }
        command.args([&container, "sh", "-c", LOGIN]);
        Ok(LoginCommand(command))
    }

    fn target(&self, cx: &Context, state: &State) -> Result<Target> {
        let settings = self.settings(cx, state)?;
        let endpoint = engine::endpoint(state, settings.socket())?;
        Ok(Target::Container(ContainerTarget {
            id: noted(state)?,
            engine: self.engines.host_for_tools(cx, &endpoint),
            certificates: endpoint.certificates,
            user: settings.username,
        }))
    }
}

impl DockerTransport {
    fn expanded(&self, cx: &Context) -> (Section, expand::Findings) {
        let mut section = (*cx.section).clone();
        let keys = if self.flavor == Flavor::Docker {
            expand::TRANSPORT
        } else {
            &[]
        };
        let findings = expand::section(&mut section, keys, cx);
        (section, findings)
    }

    /// The settings, with the user and the directory of a prepared container as defaults.
    fn settings(&self, cx: &Context, state: &State) -> Result<TransportSettings> {
        let mut settings: TransportSettings = self.expanded(cx).0.parse()?;
        if let (Some(login), Some(user)) = (Login::of(state), state.str(login::USERNAME)) {
            settings
                .username
                .take_if(|name| Some(&*name) == login.absent_user.as_ref());
            if settings.username.get_or_insert_with(|| user.into()) == user {
                settings.working_dir = settings.working_dir.or(login.directory);
            }
        }
        Ok(settings)
    }

    /// A connection for the driver: as the image's user, and without the transport's settings.
    pub(crate) async fn connect_plainly(
        &self,
        cx: &Context,
        state: &State,
    ) -> Result<Box<dyn Connection>> {
        let (mut cx, mut plain) = (cx.clone(), State::in_memory());
        cx.section = Arc::default();
        plain.replace(state.values().clone());
        for key in login::STATE_KEYS {
            plain.remove(key);
        }
        self.connect(&cx, &plain).await
    }

    async fn engine(
        &self,
        cx: &Context,
        settings: &TransportSettings,
        state: &State,
    ) -> Result<Engine> {
        let patience = Patience::of(settings.read_timeout, settings.answer_timeout);
        let endpoint = engine::endpoint(state, settings.socket())?;
        self.engines.get(cx, endpoint, patience).await
    }
}

fn noted(state: &State) -> Result<String> {
    state.str(ID).map(String::from).ok_or_else(|| {
        Error::machine("find the container: the instance has none")
            .hint("Run kitchen create first; the transport docker reaches containers alone.")
    })
}

/// The arguments that send a command line's client to the same engine.
fn engine_arguments(program: &str, endpoint: &Endpoint) -> Vec<String> {
    let option = if program.ends_with("podman") {
        "--url"
    } else {
        "--host"
    };
    let mut arguments = vec![option.to_owned(), endpoint.docker_host()];
    if let Some(path) = &endpoint.certificates {
        arguments.push("--tlsverify".into());
        for (option, file) in [
            ("--tlscacert", "ca.pem"),
            ("--tlscert", "cert.pem"),
            ("--tlskey", "key.pem"),
        ] {
            arguments.extend([option.to_owned(), path.join(file).display().to_string()]);
        }
    }
    arguments
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tools_reach_the_container_through_the_engine_that_its_driver_used() {
        let section = serde_json::json!({"username": "app", "socket": "/elsewhere.sock"});
        let identity = banquet_sdk::Identity {
            project: "p".into(),
            cluster: None,
            instance: "i".into(),
            suite: "s".into(),
            platform: "p".into(),
            run: "r".into(),
        };
        let section = banquet_sdk::Section {
            values: section.as_object().cloned().unwrap_or_default(),
            ..Default::default()
        };
        let cx = Context::for_tests(identity, "/".into(), section);
        let mut state = State::in_memory();
        let transport = DockerTransport::default();
        assert!(
            transport.target(&cx, &state).is_err(),
            "nothing was created"
        );
        state.set(ID, "3f2a");
        state.set("docker_host", "unix:///used.sock");
        let expected = ContainerTarget {
            id: "3f2a".into(),
            engine: "unix:///used.sock".into(),
            certificates: None,
            user: Some("app".into()),
        };
        assert_eq!(
            transport.target(&cx, &state).unwrap(),
            Target::Container(expected)
        );
    }

    #[test]
    fn login_goes_to_the_same_engine() {
        let endpoint = Endpoint {
            host: "tcp://lab:2376".into(),
            certificates: Some("/certs".into()),
            origin: String::new(),
        };
        let arguments = engine_arguments("docker", &endpoint);
        assert_eq!(arguments[..3], ["--host", "tcp://lab:2376", "--tlsverify"]);
        assert!(arguments.contains(&"/certs/key.pem".to_owned()));
        assert_eq!(engine_arguments("/usr/bin/podman", &endpoint)[0], "--url");
    }
}
