//! `verify`: runs the verifier, and reports its test cases.

use banquet_sdk::{CaseStatus, Context, Placement, SkipReason, State, TestCase, Tests};
use banquet_sdk_tools::tool::lookup::{Lookup, shown};

use super::verifier::{VERIFIER, VERIFIER_CONFIG, VerifierCall, verifier_failure};
use crate::event::NO_TEST;
use crate::step::*;
use crate::steps::checks::reports::check_cases;
use crate::timeline::Observed;
use crate::verdict::text::count_of;

#[derive(Serialize)]
pub(crate) struct Verify;

impl Declare for Verify {
    const FORM: Form = Form {
        meaning: "Runs the verifier; never converges. Every other key is a setting of the \
                  verifier for this step.",
        declared_keys: keys! {
            /// Directory of the tests below `test_base_path`.
            tests_dir: Text,
                default "the first with a test, of the step's `name`, the multisuite and the suite";
            /// Without tests, it is skipped instead of failed.
            allow_empty: Flag, default "false";
            VERIFIER; VERIFIER_CONFIG; TRANSPORT;
        },
        example: "- step: verify web1\n  name: smoke\n  retries: 2   # a gate fails if it needs one",
        plugins: &[Kind::Verifier, Kind::Transport],
        effect: Effect::Checks,
        doing: Some("Verifying"),
        done: Some("verified"),
        group: "verify",
        is_read_only: true,
        limits_itself: true,
        runs_tests: true,
        accepts_requests: true,
        ..Form::new("verify MEMBERS")
    };

    fn read(fields: &mut Fields<'_, '_>, draft: &mut Draft<'_>) -> Result<Self, Incomplete> {
        draft.options.tests_dir = fields.text("tests_dir");
        draft.options.allow_empty = fields.flag("allow_empty");
        Ok(Self)
    }
}

impl Describe for Verify {
    fn title_detail(&self, step: &Step, title: TitleUse) -> String {
        step.options
            .tests_dir
            .clone()
            .filter(|_| title == TitleUse::Case)
            .unwrap_or_default()
    }

    fn plan_lines(&self, planned: &PlannedStep<'_>) -> Vec<String> {
        planned
            .member
            .map(|it| planned.task.describe_tests(it, Some(planned.step)))
            .unwrap_or_default()
    }

    fn question(&self, member: Option<&Instance>) -> String {
        let command = member.and_then(|it| it.verifier.section.values.get("command")?.as_str());
        command.unwrap_or_default().into()
    }
}

#[async_trait]
impl Execute for Verify {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        cx.machine()?.lifecycle().run_with_hooks().await
    }

    async fn perform(&self, machine: &Machine<'_>, state: &mut State) -> Result<(), Failure> {
        let scope = &machine.scope.for_check();
        let machine = &machine.within(scope);
        let mut call = VerifierCall::prepare(machine, state).await?;
        if call.lookup.is_vain() {
            return handle_no_tests(machine, &call, &[]).await;
        }
        let connection = machine.lifecycle().connect_for_verifier(state).await?;
        let scope = &call.start_timeout(scope);
        let machine = &machine.within(scope);
        let verifying = async {
            let (cases, has_batch_tests) = if call.verifier.as_batch().is_some() {
                machine.lifecycle().verify_in_batch(&call.cx).await?
            } else {
                scope.leave_batch();
                (
                    call.verifier.verify(&call.cx, &*connection, state).await,
                    false,
                )
            };
            Ok((
                cases.map_err(|error| verifier_failure(error, &call.cx))?,
                has_batch_tests,
            ))
        };
        let (cases, has_batch_tests) = scope.limit("the tests", verifying).await?;
        report_cases(machine, &call, &cases, has_batch_tests).await
    }

    fn viewpoint(&self, cx: StepContext<'_>) -> Viewpoint {
        // Other verifiers run their tests on the member, even if the tool itself runs on the workstation.
        let is_local = cx.machine().is_ok_and(|it| {
            it.registry()
                .placement(Kind::Verifier, &it.instance().verifier)
                == Placement::LocalCommand
        });
        if is_local {
            Viewpoint::default()
        } else {
            cx.own_viewpoint()
        }
    }
}

async fn report_cases(
    machine: &Machine<'_>,
    call: &VerifierCall,
    cases: &[TestCase],
    has_batch_tests: bool,
) -> Result<(), Failure> {
    let result = machine
        .lifecycle()
        .blame_cancellation(check_cases(cases))
        .await;
    let is_cancelled = result
        .as_ref()
        .is_err_and(|it| it.cause == Cause::Interrupted);
    for case in cases {
        if !is_cancelled || case.status != CaseStatus::Failed {
            report_case(machine, case.clone()).await;
        }
    }
    for case in cases {
        if let Some(SkipReason::LeftOut { reason, remedy }) = &case.skip_reason {
            machine.evidence().record(Observed::TestsLeftOut {
                message: reason.clone(),
                help: remedy.clone(),
            });
        }
    }
    if cases.iter().all(|it| it.status == CaseStatus::Skipped) {
        if !has_batch_tests {
            return handle_no_tests(machine, call, cases).await;
        }
        record_missing_test(machine, call);
    }
    if cases.is_empty() {
        let message = "no test was run on this member, only on others of the step";
        report_no_test(machine, message.into()).await;
    }
    machine.scope.check_scripts()?;
    machine.evidence().mark_tested();
    for case in cases.iter().filter(|it| it.status == CaseStatus::Failed) {
        machine.scope.capture_case(case);
    }
    result
}

/// For a member whose step ran only tests of others, or only cases that check nothing.
fn record_missing_test(machine: &Machine<'_>, call: &VerifierCall) {
    let is_required = machine.options().require_tests || call.keys.require_tests != Some(false);
    if is_required && !machine.work.tests.allow_empty {
        let member = machine.instance().name.clone();
        machine.evidence().record(Observed::NotTested { member });
    }
}

/// A verify that ran no test: in a cluster it has failed, else it is warned of, as in Test
/// Kitchen, unless the step, the command line or the verifier's settings say otherwise, in this
/// order.
async fn handle_no_tests(
    machine: &Machine<'_>,
    call: &VerifierCall,
    skipped: &[TestCase],
) -> Result<(), Failure> {
    let message = format!(
        "no test was run: {}",
        why_none(&call.cx, &call.lookup, skipped)
    );
    let (options, work) = (machine.options(), &machine.work);
    let in_file = call.keys.require_tests.unwrap_or(work.tests.required);
    if !work.tests.allow_empty && (options.require_tests || in_file) {
        let failure = Failure::new(Cause::Verify, message).hint(
            "`kitchen plan` shows where each step looks. `allow_empty: true` on the step, or \
                 `verifier: {require_tests: false}`, lets it pass as skipped.",
        );
        return Err(failure);
    }
    if !work.tests.allow_empty {
        let message = message.clone();
        machine.evidence().record(Observed::Tolerated { message });
    }
    if skipped.is_empty() {
        report_no_test(machine, message.clone()).await;
    }
    machine.report().warn(message).await;
    Ok(())
}

async fn report_no_test(machine: &Machine<'_>, message: String) {
    let mut case = TestCase::new(NO_TEST, CaseStatus::Skipped);
    case.message = Some(message);
    report_case(machine, case).await;
}

async fn report_case(machine: &Machine<'_>, case: TestCase) {
    machine
        .report()
        .send(|place| EventKind::TestFinished { place, case })
        .await;
}

/// Why a verify ran no test, and where it looked.
fn why_none(cx: &Context, lookup: &Lookup, skipped: &[TestCase]) -> String {
    let verifier = &cx.plugins.verifier;
    match (skipped.len(), lookup.taken()) {
        (0, _) if lookup.is_vain() => {
            format!("there is none; looked for {}", lookup.places(&cx.root))
        }
        (
            0,
            Some(Tests::Directory {
                directory, files, ..
            }),
        ) => format!(
            "{verifier} ran none of the tests of {} in {}",
            count_of(files.len(), "file"),
            shown(directory, &cx.root)
        ),
        (0, _) => format!("{verifier} reported none"),
        (1, _) => "the only one is skipped".into(),
        (many, _) => format!("all {many} are skipped"),
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_refused;

    #[test]
    fn its_test_directory_must_exist() {
        assert_refused(
            "{step: verify a, tests_dir: smoke}",
            "there is no directory",
        );
    }
}
