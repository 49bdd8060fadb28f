//! `heal`.

use crate::step::*;

#[derive(Serialize)]
pub(crate) struct Heal;

impl Declare for Heal {
    const FORM: Form = Form {
        meaning: "Undoes the faults of these members, or else of all. Faults of power stay.",
        example: "- partition web1 | db\n- {step: verify web1, expect_failure: true}   # web1 must use db\n- heal\n- verify web1",
        syntax: Syntax::Groups(Sides::AtMostOne),
        sets_faults: false,
        signals_start: false,
        keeps_data: true,
        ..Form::fault("heal [MEMBERS]")
    };

    fn read(_: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        Ok(Self)
    }
}

impl Describe for Heal {
    fn plan_lines(&self, planned: &PlannedStep<'_>) -> Vec<String> {
        vec![if planned.step.groups.is_empty() {
            "all links".into()
        } else {
            format!("links of {}", planned.describe_groups(" | "))
        }]
    }

    fn ends_fault(&self, impact: Impact) -> bool {
        !impact.is_power()
    }
}

#[async_trait]
impl Execute for Heal {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        let healing = async {
            let named = cx.cluster().choose_groups().await?.concat();
            // With `kitchen step`, it also switches members on.
            let ends_all = cx.faults().is_requested();
            let is_selected = |fault: &LedgerEntry| {
                (ends_all || self.ends_fault(fault.impact()) || cx.faults().is_crash(fault))
                    && (named.is_empty()
                        || named.iter().any(|it| fault.concerns(&it.instance.name)))
            };
            cx.faults().undo(is_selected).await
        };
        healing.await.map_err(|failure| failure.of_driver(cx.step))
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::{assert_planned, assert_refused};

    #[test]
    fn members_are_optional() {
        assert_planned("heal", "all links");
    }

    #[test]
    fn sides_are_refused() {
        assert_refused("heal a | b", "`heal` has no sides");
    }
}
