//! The driver as the contract has it.

use banquet_sdk::power_control::{PowerControl, Shutdown, Switch};
use banquet_sdk::{
    Capabilities, Context, Driver, Error, Feature, Finding, LocalPath, NetworkScope, Orphan,
    PluginInfo, Power, Result, Section, State, Status, WeakSetting, async_trait,
};
use banquet_sdk_tools::settings::weaker::is_on;

use super::member::Member;
use super::settings::Settings;
use super::{create, doctor, manifest, namespace, power, remove};
use crate::api::{Object, Servers};
use crate::keys;
use crate::pod::Phase;
use crate::transport::KubernetesTransport;

const WEAKER: [WeakSetting; 1] = [WeakSetting {
    at: "/privileged",
    when: is_on,
    means: "a member is root on its node",
    instead: "Name what the member needs in `cap_add`.",
}];

/// Creates pods. It keeps only its connections: all else is in the state and in labels.
#[derive(Clone, Default)]
pub struct Kubernetes {
    servers: Servers,
}

impl Kubernetes {
    /// The transport of the same name, which shares the connections of this driver.
    pub fn transport(&self) -> KubernetesTransport {
        KubernetesTransport {
            servers: self.servers.clone(),
        }
    }

    async fn member<'a>(&self, cx: &'a Context, state: &State) -> Result<Member<'a>> {
        Member::open(&self.servers, cx, state).await
    }

    /// Adopts a pod that runs. Any other one may have old settings, and is replaced.
    async fn adopt_or_create(&self, cx: &Context, state: &mut State) -> Result<()> {
        if state.str(keys::POD).is_some() {
            let member = self.member(cx, state).await?;
            if let Some((pod, found)) = member.pod(state).await?
                && matches!(pod.phase(Some(&found)), Phase::Running)
            {
                if member.connection(&pod).status().await? != Status::Running {
                    power::switch(&member, state, Power::Start).await?;
                }
                return create::start(&member, &pod, found, state).await;
            }
            remove::check_server(&member, state).await?;
            remove::pods(&member, state).await?;
        }
        if state.str(keys::CLAIM).is_none() {
            remove::forget(state, &keys::OF_INSTANCE)?;
        }
        create::create(&self.member(cx, state).await?, state).await
    }
}

#[async_trait]
impl Driver for Kubernetes {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Settings>("kubernetes", "pods of Kubernetes")
            .weaker(&WEAKER)
            .paths([LocalPath::file("/pod_template")])
    }

    fn platform_defaults(
        &self,
        section: &banquet_sdk::Section,
        platform: &str,
    ) -> serde_json::Map<String, serde_json::Value> {
        let is_unset = section
            .values
            .get("image")
            .is_none_or(serde_json::Value::is_null);
        let image = is_unset.then(|| banquet_sdk_tools::shell::container::default_image(platform));
        image
            .map(|it| ("image".into(), it.into()))
            .into_iter()
            .collect()
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities {
            transport: Some("kubernetes".into()),
            ..Capabilities::default()
        }
    }

    fn network_scope(&self, _: &Section) -> NetworkScope {
        NetworkScope::Cloud
    }

    fn check(&self, cx: &Context) -> Result<()> {
        cx.needs_posix("driver kubernetes")?;
        manifest::planned(cx).map(drop)
    }

    async fn create(&self, cx: &Context, state: &mut State) -> Result<()> {
        cx.bounded("creating the pod", self.adopt_or_create(cx, state))
            .await
    }

    async fn destroy(&self, cx: &Context, state: &mut State) -> Result<()> {
        let work = async {
            let member = self.member(cx, state).await?;
            remove::instance(&member, state).await?;
            if cx.identity.cluster.is_none() {
                namespace::delete(&member).await?;
            }
            remove::forget(state, &keys::OF_INSTANCE)
        };
        cx.bounded("deleting the pod", work).await
    }

    async fn dissolve(&self, cx: &Context) -> Result<()> {
        let mut states = namespace::noted(cx);
        if states.is_empty() && Settings::of(cx)?.create_namespace {
            states.push(State::in_memory());
        }
        for state in states {
            let work = async { namespace::delete(&self.member(cx, &state).await?).await };
            cx.bounded("deleting the namespace", work).await?;
        }
        Ok(())
    }

    async fn status(&self, cx: &Context, state: &State) -> Result<Status> {
        let work = async { self.member(cx, state).await?.status(state).await };
        cx.bounded("asking for the pod", work).await
    }

    fn lacks(&self, cx: &Context, feature: Feature<'_>) -> Option<Error> {
        match feature {
            Feature::Power(Switch::Plain(power)) => {
                power::lacks(cx, &Settings::of(cx).ok()?, power)
            }
            Feature::Link(_)
                if !manifest::has_capability(&manifest::planned(cx).ok()?, "NET_ADMIN") =>
            {
                Some(
                    Error::unsupported("the pod may not change its network")
                        .hint("Set `cap_add: NET_ADMIN` on the driver, and use an image with nft."),
                )
            }
            _ => None,
        }
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        let found = async { doctor::findings(&self.member(cx, &State::in_memory()).await?).await };
        Ok(found.await.unwrap_or_else(|error| vec![error.into()]))
    }

    async fn orphans(&self, cx: &Context) -> Result<Vec<Orphan>> {
        remove::orphans(&self.member(cx, &State::in_memory()).await?).await
    }

    async fn reclaim(&self, cx: &Context, orphan: &Orphan) -> Result<bool> {
        let unknown =
            || Error::machine(format!("{:?} is no object of the driver", orphan.resource));
        let object = Object::parse(&orphan.resource).ok_or_else(unknown)?;
        let member = self.member(cx, &State::in_memory()).await?;
        remove::one(&member, &object, &orphan.identity)
            .await
            .map(|()| true)
    }

    fn power(&self) -> Option<&dyn PowerControl> {
        Some(self)
    }
}

#[async_trait]
impl PowerControl for Kubernetes {
    async fn switch(
        &self,
        cx: &Context,
        state: &mut State,
        switch: Switch,
    ) -> Result<Option<Shutdown>> {
        let member = self.member(cx, state).await?;
        cx.bounded(
            "switching the pod",
            power::switch(&member, state, switch.power()),
        )
        .await?;
        Ok(None)
    }
}

#[cfg(test)]
mod tests {
    use banquet_sdk::Transport;

    use super::*;

    #[test]
    fn the_page_has_every_key_with_its_meaning() {
        let driver = Kubernetes::default();
        for info in [driver.info(), driver.transport().info()] {
            let schema = info.schema().to_value();
            for (key, about) in schema["properties"].as_object().unwrap() {
                let (begin, meaning) =
                    (format!("- `{key}`"), about["description"].as_str().unwrap());
                let mut rows = include_str!("../../README.md").lines();
                assert!(
                    rows.any(|it| it.starts_with(&begin) && it.contains(meaning)),
                    "{key}"
                );
            }
        }
    }
}
