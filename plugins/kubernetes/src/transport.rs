//! The transport: reaches pods through the API server.

use std::io::{IsTerminal, stdin};
use std::process::Command;

use banquet_sdk::lenient::Seconds;
use banquet_sdk::{
    Connection, Context, Error, LoginCommand, PluginInfo, Result, State, Transport, async_trait,
};
use banquet_sdk_tools::settings::seconds;
use banquet_sdk_tools::shell::container::LOGIN;
use banquet_sdk_tools::with_defaults;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::api::{Access, Servers};
use crate::pod::{Pod, ToPod};

with_defaults! {
    /// Settings of the transport `kubernetes`.
    #[derive(Deserialize, JsonSchema)]
    #[serde(default)]
    struct Settings {
        /// The program that `kitchen login` starts.
        kubectl_command: String = "kubectl".into(),
        /// Longest wait for the API server to start a command, also while it is busy or restarts.
        answer_timeout: Seconds = seconds(60),
    }
}

/// Runs commands in the pods of the driver [`Kubernetes`](crate::Kubernetes), with the kubeconfig and
/// the context that the state names.
#[derive(Clone, Default)]
pub struct KubernetesTransport {
    pub(crate) servers: Servers,
}

impl KubernetesTransport {
    async fn pod(&self, settings: &Settings, access: &Access, state: &State) -> Result<Pod> {
        let api = self.servers.api(access, settings.answer_timeout.0).await?;
        let pod = Pod::noted(&api, state).ok_or_else(Pod::missing)?;
        pod.check().await?;
        Ok(pod)
    }
}

#[async_trait]
impl Transport for KubernetesTransport {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Settings>(
            "kubernetes",
            "commands, files and ports of pods, through the API server",
        )
    }

    fn check(&self, cx: &Context) -> Result<()> {
        cx.needs_posix("transport kubernetes")
    }

    async fn connect(&self, cx: &Context, state: &State) -> Result<Box<dyn Connection>> {
        let access = Access::find(state, Access::default());
        let pod = self
            .pod(&cx.section.written().parse()?, &access, state)
            .await?;
        let output = cx.output.clone();
        Ok(Box::new(ToPod { pod, output }))
    }

    async fn login(&self, cx: &Context, state: &State) -> Result<LoginCommand> {
        let settings: Settings = cx.section.written().parse()?;
        let access = Access::find(state, Access::default());
        let pod = self.pod(&settings, &access, state).await?;
        let files =
            std::env::join_paths(&access.files).map_err(|it| Error::machine(it.to_string()))?;
        let mut command = Command::new(settings.kubectl_command);
        command.env("KUBECONFIG", files);
        command.args(access.context.map(|name| format!("--context={name}")));
        command.args(["exec", if stdin().is_terminal() { "-it" } else { "-i" }]);
        command.args(["-n", &pod.object.namespace, &pod.object.name]);
        command.args(["-c", &pod.container, "--", "sh", "-c", LOGIN]);
        Ok(LoginCommand(command))
    }
}
