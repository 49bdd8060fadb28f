//! `disk`, which the hypervisor of a member sets.

use banquet_sdk::values::parse_rate;
use banquet_sdk::{DiskErrors, DiskFault};

use crate::step::*;
use crate::timeline::Observed;

#[derive(Serialize, Deserialize)]
pub(crate) struct Disk {
    pub settings: DiskFault,
}

impl Declare for Disk {
    const FORM: Form = Form {
        meaning: "Makes the disk of members slow, or lets it fail. Needs the driver `qemu`.",
        declared_keys: keys! {
            /// Requests a second.
            iops: Count;
            /// Bytes a second, such as `1MB`.
            rate: TEXT_OR_NUMBER;
            /// The requests that fail with an I/O error: `writes` or `all`.
            errors: Titled("text", &Either(&[Word("writes"), Word("all")]));
            FOR;
        },
        example: "- during: {step: disk db, iops: 10}\n  steps: [verify db]   # it must use the disk, and not only the cache",
        needs: Some("iops: 10"),
        ..Form::fault("disk MEMBERS")
    };

    fn read(fields: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        let iops = fields.number::<u32>("iops").map(u64::from);
        let rate = fields.parse_spelling("rate", parse_rate);
        let errors = fields
            .one_of("errors", &["writes", "all"])
            .map(|word| match word {
                "writes" => DiskErrors::Writes,
                _ => DiskErrors::All,
            });
        let fault = DiskFault { iops, rate, errors };
        if fault == DiskFault::default() || iops == Some(0) || rate == Some(0) {
            return Err(incomplete(
                "`disk` needs `iops` or `rate` above 0, or `errors`",
                "write `iops: 10`, `rate: 1MB` or `errors: writes` below it",
            ));
        }
        Ok(Self { settings: fault })
    }
}

impl DescribeFault for Disk {
    fn impact(&self) -> Impact {
        // Like a load, it ends when the machine is switched off.
        Impact::At(Site::Load)
    }

    fn require(&self, abilities: &Abilities<'_>) -> Result<(), Error> {
        if abilities.driver.hypervisor().is_some() {
            return Ok(());
        }
        let (driver, name) = (&abilities.member.driver.name, &abilities.member.name);
        let message = format!("driver {driver} does not control the disk of {name}");
        Err(Error::unsupported(message).hint("Use the driver qemu, or the fault `fill`."))
    }

    fn keys(&self) -> Vec<(&'static str, String)> {
        let iops = self.settings.iops.map(|it| ("iops", it.to_string()));
        let rate = self.settings.rate.map(|it| ("rate", it.to_string()));
        let errors = self.settings.errors.map(|it| match it {
            DiskErrors::Writes => ("errors", "writes".into()),
            _ => ("errors", "all".into()),
        });
        [iops, rate, errors].into_iter().flatten().collect()
    }
}

#[async_trait]
impl Fault for Disk {
    fn uses_commands(&self) -> bool {
        false
    }

    async fn prepare(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        let Some(silence) = target.machine.silenced_by() else {
            return Ok(());
        };
        let name = &target.machine.instance().name;
        let message = format!("{name} does not run since `{}`", silence.step);
        Err(Failure::refusal(message)
            .hint("Set this fault earlier, or bring the member back first with `heal`."))
    }

    async fn set(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        if let Some(count) = self.count_requests(target).await {
            let (member, fault) = (target.machine.instance().name.clone(), self.settings);
            target.machine.evidence().record(Observed::DiskRequests {
                member,
                fault,
                count,
            });
        }
        apply_faults(target).await
    }

    async fn confirm(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        let name = &target.machine.instance().name;
        let mut counts = target.machine.evidence().select_since(0, |it| match it {
            Observed::DiskRequests {
                member,
                fault,
                count,
            } if member == name && *fault == self.settings => Some(*count),
            _ => None,
        });
        if let Some(before) = counts.pop()
            && self.count_requests(target).await == Some(before)
        {
            let help = "Cached reads and unsynced writes do not reach the disk. Let the service sync a write under the fault.";
            target
                .report_miss("it hit no request to the disk", help)
                .await;
        }
        Ok(())
    }

    async fn undo(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        apply_faults(target).await?;
        self.confirm(target).await
    }
}

impl Disk {
    /// `None` if the driver cannot tell. A broken machine fails the change of the fault itself.
    async fn count_requests(&self, target: &FaultTarget<'_>) -> Option<u64> {
        let machine = &target.machine;
        let (driver, state) = (machine.driver().ok()?, machine.member.state());
        let cx = machine.plugin_context(Kind::Driver, &state).await.ok()?;
        driver
            .hypervisor()?
            .count_disk_requests(&cx, &state, self.settings)
            .await
            .ok()?
    }
}

/// Gives the disk the combination of its faults in force.
async fn apply_faults(target: &FaultTarget<'_>) -> Result<(), Failure> {
    let (_guard, faults) = target.lock_faults::<Disk>().await;
    let combined = faults
        .iter()
        .map(|it| it.settings)
        .fold(DiskFault::default(), DiskFault::combine);
    let machine = &target.machine;
    let (driver, state) = (machine.driver()?, machine.member.state());
    let hypervisor = driver.hypervisor().ok_or_else(|| {
        let driver = &machine.instance().driver.name;
        Failure::new(Cause::Config, format!("driver {driver} has no disk faults"))
    })?;
    let cx = machine.plugin_context(Kind::Driver, &state).await?;
    let applied = hypervisor.set_disk_fault(&cx, &state, combined).await;
    applied.map_err(|error| Failure::driver(error, &cx))
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_refused;

    #[test]
    fn needs_a_hypervisor() {
        assert_refused(
            "{step: disk a, iops: 10}",
            "does not control the disk of a-host",
        );
    }

    #[test]
    fn zero_is_refused() {
        assert_refused("{step: disk a, iops: 0}", "above 0");
    }
}
