//! The step that sets one fault, for a time or until something ends it.

use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::wording::time;
use serde::de::DeserializeOwned;

use crate::matrix::Action;
use crate::matrix::steps::declare::Parser;
use crate::step::entry::{Entry, FaultReaders, read_stored};
use crate::step::*;

#[derive(Serialize)]
pub(crate) struct FaultStep {
    pub fault: Box<dyn Fault>,
    /// The value of `for`.
    pub lasts: Option<Duration>,
}

impl Entry {
    pub const fn fault<T, V>() -> Self
    where
        T: Declare<V> + Fault + DeserializeOwned,
        V: Into<Box<dyn Fault>>,
    {
        Self {
            form: &T::FORM,
            parser: Parser::Step(|fields, draft| {
                let fault: Box<dyn Fault> = T::read(fields, draft)?.into();
                let lasts = fault.lasts().then(|| fields.span("for")).flatten();
                Ok(Action {
                    form: &T::FORM,
                    behavior: Arc::new(FaultStep { fault, lasts }),
                })
            }),
            fault: Some(FaultReaders {
                from_file: |fields, draft| Ok(T::read(fields, draft)?.into()),
                from_record: read_stored::<T>,
            }),
        }
    }
}

impl Describe for FaultStep {
    fn plan_lines(&self, planned: &PlannedStep<'_>) -> Vec<String> {
        let fault = &*self.fault;
        let members = planned.describe_groups(if fault.is_one_way() { " > " } else { " | " });
        let keys = fault
            .summary()
            .map_or_else(|| format_keys(fault), |it| format!(", {it}"));
        let end = match (self.lasts, fault.impact()) {
            (Some(lasts), _) => &format!(", for {}", time(lasts)),
            _ if !fault.lasts() => "",
            _ if planned.ends_with_block() => ", until the end of `during`",
            (_, Impact::Paused) => ", until `resume`",
            (_, Impact::Off) => ", until `start`",
            _ => ", until it is healed",
        };
        vec![format!("{members}: {}{keys}{end}", fault.word())]
    }

    fn require(&self, requirements: &mut Requirements<'_>) {
        requirements.require_faults(&[&*self.fault]);
    }

    fn fault(&self) -> Option<(&dyn DescribeFault, Option<Duration>)> {
        Some((&*self.fault, self.lasts))
    }

    fn ends_fault(&self, impact: Impact) -> bool {
        self.fault.ends_fault(impact)
    }
}

#[async_trait]
impl Execute for FaultStep {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        let setting = async {
            let groups = cx.cluster().choose_groups().await?;
            cx.faults()
                .set(&cx.step.text, &*self.fault, &groups, self.lasts)
                .await
        };
        setting.await.map_err(|failure| {
            // A machine can fail to start, but a fault that was not set answers no question.
            if self.fault.lasts() && failure.cause != Cause::Verify {
                failure
            } else {
                failure.of_driver(cx.step)
            }
        })
    }
}

/// The keys of `fault`, each as `, KEY: VALUE`.
pub(crate) fn format_keys(fault: &dyn Fault) -> String {
    fault
        .keys()
        .iter()
        .flat_map(|(key, value)| [", ", key, ": ", value])
        .collect()
}

/// A duration as a file can have it, without rounding.
pub(crate) fn format_exactly(length: Duration) -> String {
    format!("{}s", length.as_micros() as f64 / 1e6)
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_planned;

    #[test]
    fn fault_in_during_ends_with_the_block() {
        assert_planned(
            "{during: kill a, steps: [sleep 1s]}",
            "kill, until the end of `during`",
        );
    }
}
