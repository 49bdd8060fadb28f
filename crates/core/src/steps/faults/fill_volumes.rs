//! `fill-volumes`: the driver fills the volumes of a service, so this also ends while the service is down.

use serde::{Deserialize, Serialize};

use crate::step::*;

#[derive(Serialize, Deserialize)]
pub(crate) struct FillVolumes {}

impl Declare for FillVolumes {
    const FORM: Form = Form {
        meaning: "Fills the named volumes of Compose services. It needs `volumes: memory` in the key `compose`, so it \
                  never fills a disk. Unlike `fill`, it needs no shell, and outlasts a restart. A file can still grow \
                  to the end of its last block, so write several kilobytes meanwhile.",
        declared_keys: keys! { FOR; },
        example: "- during: fill-volumes db\n  steps: [verify web1]",
        ..Form::fault("fill-volumes MEMBERS")
    };

    fn read(_: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        Ok(Self {})
    }
}

impl DescribeFault for FillVolumes {
    fn impact(&self) -> Impact {
        Impact::At(Site::Workstation)
    }

    fn require(&self, abilities: &Abilities<'_>) -> Result<(), Error> {
        abilities.require_fillable_volumes()
    }
}

#[async_trait]
impl Fault for FillVolumes {
    async fn set(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        set_full(target, true).await
    }

    async fn undo(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        set_full(target, false).await
    }

    fn harm(&self) -> Harm {
        Harm::Starves
    }
}

async fn set_full(target: &FaultTarget<'_>, is_full: bool) -> Result<(), Failure> {
    let machine = &target.machine;
    if let Some((driver, cx)) = machine.as_service() {
        let file = format!(".{}", target.tag);
        driver
            .set_volumes_full(&cx, &machine.member.state(), &file, is_full)
            .await?;
    }
    Ok(())
}
