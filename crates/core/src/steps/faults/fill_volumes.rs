//! `fill-volumes`: the driver fills the volumes of a service, so this also ends while the service is down.

use crate::step::*;
use crate::steps::work::book::Entry;
use crate::timeline::Observed;
use crate::verdict::text::count_of;

/// So many ids fill a block of 4 KiB.
const WRITES_OF_BLOCK: usize = 256;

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

    fn fills_volumes(&self) -> bool {
        true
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

/// Warns if the files may have had room for all `pieces` of work that have met this fault.
pub(crate) fn warn_of_few_writes(cx: StepContext<'_>, pieces: &[Entry]) {
    let word = FillVolumes::FORM.word;
    let met: Vec<&Entry> = pieces
        .iter()
        .filter(|piece| piece.has_met_full_volume)
        .collect();
    let has_failed = met.iter().any(|piece| !piece.is_acknowledged);
    if met.is_empty() || has_failed || met.len() >= WRITES_OF_BLOCK {
        return;
    }
    cx.evidence().record(Observed::FaultDoubtful {
        message: format!(
            "`{word}` has met only {}, and none has failed. A file can still grow to the end of its last block",
            count_of(met.len(), "write")
        ),
        help: format!("Let it meet at least {WRITES_OF_BLOCK} writes, as with `every: 30ms` and `for: 10s`."),
    });
}
