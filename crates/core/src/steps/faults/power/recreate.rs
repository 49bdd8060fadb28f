//! `recreate`: a new machine with the same volumes.

use banquet_sdk::power_control::Switch;

use super::options::{GRACEFUL, PowerOptions, STOP_TIMEOUT};
use super::stop::Stop;
use crate::step::*;

#[derive(Serialize, Deserialize)]
pub(crate) struct Recreate(pub PowerOptions);

impl Declare for Recreate {
    const FORM: Form = Form {
        meaning: "Replaces members by new machines with the same named volumes, as a deployment does. It \
                  repeats their converges, and waits until they are `ready`.",
        declared_keys: keys! {
            GRACEFUL; STOP_TIMEOUT;
            /// With `false`, the new machine is left for a later `converge`.
            converge: Flag, default "true";
            /// With `drop`, a container loses its anonymous volumes, as with `docker compose down` and `up`. `keep` is like `up --force-recreate`.
            anonymous_volumes: Either(&[Word("keep"), Word("drop")]), default "drop";
        },
        example: "- recreate db\n- verify db web1",
        ..Form::fault("recreate MEMBERS")
    };

    fn read(fields: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        Ok(Self(PowerOptions::read(fields, &Self::FORM)))
    }
}

impl DescribeFault for Recreate {
    fn impact(&self) -> Impact {
        Impact::Off
    }

    fn require(&self, abilities: &Abilities<'_>) -> Result<(), Error> {
        let switch = Switch::Recreate {
            drops_anonymous_volumes: false,
        };
        abilities.require_switch("recreate a member", switch)?;
        self.0.require(abilities)
    }

    fn keys(&self) -> Vec<(&'static str, String)> {
        let mut keys = self.0.keys();
        if self.0.keeps_anonymous_volumes {
            keys.push(("anonymous_volumes", "keep".into()));
        }
        keys
    }

    fn persistence(&self) -> Persistence {
        Persistence::Momentary
    }

    fn ends_fault(&self, impact: Impact) -> bool {
        !impact.is_links() && impact != Impact::At(Site::Workstation)
    }
}

#[async_trait]
impl Fault for Recreate {
    fn follows_dependencies(&self) -> bool {
        true
    }

    async fn prepare(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        target.machine.mark_logs().await;
        Ok(())
    }

    async fn set(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        target
            .recreate(
                self.0.shutdown(),
                !self.0.skips_converge,
                !self.0.keeps_anonymous_volumes,
            )
            .await
    }

    async fn undo(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        Stop::default().undo(target).await
    }
}
