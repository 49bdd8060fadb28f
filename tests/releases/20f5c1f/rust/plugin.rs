//! A provisioner and a driver of a third party.

use banquet_sdk::links::Links;
use banquet_sdk::{
    Capabilities, Changes, Connection, Context, Converged, Dialed, Driver, Error, Exec, Fault,
    Limit, LinkFault, PluginInfo, Provisioner, Result, State, Status, async_trait,
};
use schemars::JsonSchema;
use serde::Deserialize;

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default)]
struct Config {
    path: String,
}

pub struct Touch;

#[async_trait]
impl Provisioner for Touch {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Config>("touch", "creates a file")
    }

    fn tells_changes(&self, _cx: &Context) -> Result<()> {
        Ok(())
    }

    async fn converge(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        _state: &mut State,
    ) -> Result<Converged> {
        let config: Config = cx.config()?;
        let command = Exec::new(format!("test ! -e {0} && touch {0}", config.path));
        let changes = if connection.exec(&command, &*cx.output).await?.success() {
            Changes::Some(vec![config.path])
        } else {
            Changes::None
        };
        Ok(Converged { changes })
    }

    async fn doctor(&self, _cx: &Context) -> Result<Vec<Fault>> {
        Ok(vec![Fault {
            message: "no path".into(),
            advice: "set `path`".into(),
        }])
    }
}

pub struct Lab;

#[async_trait]
impl Driver for Lab {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Config>("lab", "machines that exist already")
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities::default()
    }

    async fn status(&self, _cx: &Context, _state: &State) -> Result<Status> {
        Ok(Status::Running)
    }

    async fn create(&self, _cx: &Context, _state: &mut State) -> Result<()> {
        Ok(())
    }

    async fn destroy(&self, _cx: &Context, _state: &mut State) -> Result<()> {
        Ok(())
    }

    fn lacks(&self, _cx: &Context, fault: LinkFault) -> Option<Error> {
        (fault == LinkFault::Delay).then(|| Error::unsupported("the lab cannot delay"))
    }

    async fn network(&self, _cx: &Context, _state: &State) -> Result<Option<Vec<String>>> {
        Ok(Some(vec!["lab-exec".into()]))
    }
}

#[test]
fn types_keep_their_names() {
    let stream: Box<dyn Dialed> = Box::new(tokio::io::duplex(1).0);
    drop(stream);
    let limit: Limit = serde_json::from_str(r#"{"timeout": 5}"#).unwrap();
    assert_eq!(limit.timeout.unwrap().0.as_secs(), 5);
    assert!(Links::default().are_whole());
    assert!(!matches!(Changes::Some(Vec::new()), Changes::None));
}
