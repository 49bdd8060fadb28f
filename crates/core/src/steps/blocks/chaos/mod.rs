//! `chaos`: random faults. The seed decides the `schedule`, which the plan prints and the run follows.

mod coverage;
mod follow;
mod keys;
mod schedule;
pub(crate) mod shrink;

use banquet_sdk::wording::time;

use crate::step::*;
use crate::steps::faults::step::format_keys;
use schedule::{Chaos, Strike, list_sides, needs_other_side, strikes};

const MAX_LISTED_FAULTS: usize = 20;

#[derive(Serialize)]
pub(crate) struct ChaosStep {
    chaos: Chaos,
}

impl Declare for ChaosStep {
    const FORM: Form = Form {
        meaning: "Sets random faults and undoes them. The same seed gives the same schedule, and \
                  `kitchen plan` prints it. The keys of the faults stand beside `faults`.",
        example: "- during:\n    heartbeat: {http: \"http://web1:8080/\", every: 100ms, max_outage: 30s}\n  steps:\n  - chaos: {faults: [kill, pause], members: [web1], every: 10s, for: 2m, min_in_service: 0}",
        block_keys: keys! {
            /// Sets random faults.
            chaos: Named("Chaos", &Object(keys::CHAOS_KEYS));
        },
        syntax: Syntax::Map,
        ..Form::fault("chaos: {…}")
    };

    fn read(fields: &mut Fields<'_, '_>, draft: &mut Draft<'_>) -> Result<Self, Incomplete> {
        let members = fields.words("members").filter(|it| !it.is_empty());
        let chaos = keys::read_chaos(fields, draft)?;
        let settings = chaos.clone();
        draft.members = Some((
            members.unwrap_or_else(|| vec!["*".into()]),
            Box::new(move |count| check_member_count(&settings, count)),
        ));
        Ok(Self { chaos })
    }
}

impl Describe for ChaosStep {
    fn plan_lines(&self, planned: &PlannedStep<'_>) -> Vec<String> {
        let (step, chaos) = (planned.step, &self.chaos);
        let suites: Vec<String> = step.groups.concat();
        let mut strikes = strikes(chaos, &suites);
        let shown: Vec<Strike> = strikes.by_ref().take(MAX_LISTED_FAULTS).collect();
        let hidden = strikes.count();
        let line = |strike: &Strike| {
            let text = strike.text(&suites) + &format_keys(&*strike.fault);
            let (at, lasts) = (time(strike.at), time(strike.lasts));
            format!("after {at}: {text}, for {lasts}")
        };
        let mut lines = vec![format!(
            "{} faults in {}, seed {}; {} of {} members always in service",
            shown.len() + hidden,
            time(chaos.lasts),
            chaos.seed,
            chaos.min_in_service,
            suites.len()
        )];
        lines.extend(shown.iter().map(line));
        if hidden > 0 {
            lines.push(format!("and {hidden} more"));
        }
        let (faults, members) = coverage::find_left_out(chaos, &suites, usize::MAX);
        lines.extend(faults.iter().map(|it| format!("never tried: {it}")));
        lines.extend(coverage::describe_spared(&members));
        lines
    }

    fn require(&self, requirements: &mut Requirements<'_>) {
        let faults = Vec::from_iter(
            self.chaos
                .faults
                .iter()
                .map(|it| &**it as &dyn DescribeFault),
        );
        requirements.require_faults(&faults);
        for fault in &self.chaos.faults {
            check_sides(&**fault, requirements);
        }
    }
}

#[async_trait]
impl Execute for ChaosStep {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        follow::follow_schedule(cx, &self.chaos).await
    }
}

fn check_sides(fault: &dyn Fault, requirements: &mut Requirements<'_>) {
    let Some(step) = requirements.step else {
        return;
    };
    let (members, named) = (step.groups.concat(), list_sides(fault).concat());
    for (index, suite) in named.iter().enumerate() {
        let problem = if !members.contains(suite) {
            "is not a suite among its `members`"
        } else if named[..index].contains(suite) {
            "is named twice"
        } else {
            continue;
        };
        requirements.refuse_file(
            format!("`{}` of `chaos`: `{suite}` {problem}", fault.word()),
            &format!(
                "Name different suites on its sides, out of: {}.",
                members.join(", ")
            ),
        );
    }
}

fn check_member_count(chaos: &Chaos, count: usize) -> Vec<String> {
    let (mut problems, least) = (Vec::new(), chaos.min_in_service);
    if least >= count {
        problems.push(format!(
            "`min_in_service` is {least}, of {count} members: nothing could ever be broken"
        ));
    }
    if count < 2 && chaos.faults.iter().any(|fault| needs_other_side(&**fault)) {
        problems.push("`chaos` has nobody to cut a single member off from".into());
    }
    problems
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_refused;

    #[test]
    fn repairs_are_not_faults() {
        assert_refused("{chaos: {faults: [start], for: 1m}}", "`start` is no fault");
    }

    #[test]
    fn partition_needs_two_members() {
        assert_refused(
            "{chaos: {faults: [partition], members: a, for: 1m, min_in_service: 0}}",
            "nobody to cut a single member off from",
        );
    }
}
