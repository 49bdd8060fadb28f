//! `approve`: asks a person, and records the question and the answer.

use std::time::Duration;

use crate::step::*;

#[derive(Serialize)]
pub(crate) struct Approve {
    /// May be empty.
    pub question: String,
}

impl Declare for Approve {
    const FORM: Form = Form {
        meaning: "Waits until a person approves, on the terminal or through `kitchen serve`, for \
                  one hour unless it has a `timeout`. A refusal fails the step.",
        example: "- approve upgrade the database?",
        group: "wait",
        is_read_only: true,
        timeout_fails_test: true,
        never_reused: Some("each run needs its own approval"),
        needs_person: true,
        ..Form::new("approve [QUESTION]")
    };

    fn read(_: &mut Fields<'_, '_>, draft: &mut Draft<'_>) -> Result<Self, Incomplete> {
        // `step_timeout` is meant for machines, and a person usually takes longer.
        if draft.options.timeout.is_none() {
            draft.options.limit = Some(TimeLimit::new(
                Duration::from_secs(60 * 60),
                "that of an `approve` without `timeout`",
            ));
        }
        Ok(Self {
            question: draft.operand.into(),
        })
    }
}

impl Describe for Approve {}

#[async_trait]
impl Execute for Approve {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        let (report, question) = (cx.report(), self.question.clone());
        let (approver, approval) = report.next_approval().ok_or_else(|| {
            Failure::new(Cause::Config, "this run has no way to ask for an approval")
                .hint("Run it on a terminal, or with `--approve`.")
        })?;
        let prompt = format!("{}: {question}", report.place().subject);
        let prompt = report.mask(prompt.trim_end_matches([':', ' ']));
        report
            .send(|place| EventKind::ApprovalRequested {
                place,
                approval,
                question,
            })
            .await;
        let decision = approver.ask(approval, &prompt, &report.output()).await;
        let refusal =
            (!decision.approved).then(|| Failure::new(Cause::Verify, decision.to_string()));
        report
            .send(|place| EventKind::ApprovalDecided {
                place,
                approval,
                decision,
            })
            .await;
        refusal.map_or(Ok(()), Err)
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_refused;

    #[test]
    fn refusal_cannot_be_allowed() {
        assert_refused(
            "{step: approve, allow_failure: true}",
            "go on after a refusal",
        );
    }
}
