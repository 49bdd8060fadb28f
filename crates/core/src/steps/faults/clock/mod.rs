//! `clock`.

mod programs;

use std::time::Duration;

use banquet_sdk::values::parse_duration;

use super::script::call_function;
use super::step::format_exactly;
use crate::step::*;
use programs::{Source, Survey};

const SCRIPT: &str = include_str!("clock.sh");

#[derive(Serialize, Deserialize)]
pub(crate) struct Clock {
    /// Seconds.
    pub by: i64,
    pub strobe: Option<Duration>,
}

impl Declare for Clock {
    const FORM: Form = Form {
        meaning: "Moves the clock of members. In a container or sandbox, it moves only for programs that \
                  run with libfaketime, and never for Go or static programs; these need the driver `qemu`.",
        declared_keys: keys! {
            /// Length of the jump (`90s`, `-2h`).
            by: DURATION;
            /// The clock jumps back and forth at this interval.
            strobe: DURATION, default "it jumps once";
            FOR;
        },
        example: "- during: {step: clock db, by: 90s}\n  steps: [verify db]",
        needs: Some("by: 90s"),
        ..Form::fault("clock MEMBERS")
    };

    fn read(fields: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        let jump = fields.parse_spelling("by", |text| {
            let length = parse_duration(text.trim().trim_start_matches(['-', '+']))?;
            Ok((if text.trim().starts_with('-') { -1 } else { 1 }, length))
        });
        let strobe = fields.span("strobe");
        let jump = jump.filter(|(_, it)| !it.is_zero() && it.subsec_nanos() == 0);
        let (sign, length) = jump.ok_or_else(|| {
            incomplete(
                "`clock` needs `by` in whole seconds",
                "write `by: 90s` or `by: -2h` below it",
            )
        })?;
        let by = length.as_secs().cast_signed() * sign;
        Ok(Self { by, strobe })
    }
}

impl DescribeFault for Clock {
    fn impact(&self) -> Impact {
        Impact::At(Site::System)
    }

    fn require(&self, abilities: &Abilities<'_>) -> Result<(), Error> {
        abilities.require_linux_machine()
    }

    fn keys(&self) -> Vec<(&'static str, String)> {
        let mut keys = vec![("by", format!("{}s", self.by))];
        keys.extend(self.strobe.map(|it| ("strobe", format_exactly(it))));
        keys
    }
}

#[async_trait]
impl Fault for Clock {
    fn harm(&self) -> Harm {
        Harm::Slows
    }

    async fn prepare(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        let Some(survey) = Survey::take(target).await? else {
            return Ok(());
        };
        if let Some((reason, help)) = survey.find_obstacle() {
            let member = &target.machine.instance().name;
            let message = format!("{member} shares the clock of its host, and {reason}");
            return Err(Failure::refusal(message).hint(help));
        }
        for (name, source) in survey.services() {
            if source == Source::HiddenSettings {
                let note = format!("not measured: the settings of libfaketime in `{name}`");
                target.machine.report().note(note).await;
            }
            report_program(target, name, source).await;
        }
        Ok(())
    }

    async fn confirm(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        self.call(target, "confirm_clock").await?;
        review_new_programs(target).await
    }

    async fn set(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        self.call(target, "clock").await
    }

    async fn undo(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        self.call(target, "undo_clock").await?;
        if target.may_restart {
            // The fault has ended, whether or not the member answers again.
            let _ = review_new_programs(target).await;
        }
        Ok(())
    }

    async fn after_boot(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        // A hypervisor resets the clock of its guest.
        if target.has_hypervisor() {
            self.set(target).await?;
        }
        Ok(())
    }
}

impl Clock {
    async fn call(&self, target: &FaultTarget<'_>, function: &str) -> Result<(), Failure> {
        let by = format!("{:+}", self.by);
        let strobe = self.strobe.unwrap_or_default().as_secs_f64().to_string();
        call_function(target, SCRIPT, function, &[&by, &strobe]).await?;
        Ok(())
    }
}

/// A service may have started under the fault. Its cache then has the right offset.
async fn review_new_programs(target: &FaultTarget<'_>) -> Result<(), Failure> {
    if let Some(survey) = Survey::take(target).await? {
        for (name, source) in survey.services() {
            if source != Source::Cache {
                report_program(target, name, source).await;
            }
        }
    }
    Ok(())
}

async fn report_program(target: &FaultTarget<'_>, name: &str, source: Source) {
    if let Some((reason, help)) = source.explain(name) {
        let help =
            format!("{help} If it is not the service, name that with `process` on the suite.");
        if matches!(source, Source::Unknown | Source::Cache) {
            target.report_doubt(&reason, &help).await;
        } else {
            target.report_miss(&reason, &help).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::{assert_planned, assert_refused};

    #[test]
    fn jump_may_be_negative() {
        assert_planned("{step: clock a, by: -2m}", "by: -120s");
    }

    #[test]
    fn fractions_are_refused() {
        assert_refused("{step: clock a, by: 1500ms}", "whole seconds");
    }
}
