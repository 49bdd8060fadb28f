//! Writes the steps that try a cure on a damaged cluster, and then ask whether it works.

use std::time::Duration;

use serde_json::{Value, json};

use super::writer::Writer;
use crate::explore::model::{Cure, Line, Phase, Steps, Survey, Target, during, lenient, seconds};

/// The time in which the traffic of the check is measured, or meets a reset.
const TRAFFIC_TIME: Duration = Duration::from_secs(2);
/// The most by which a check may outlast its usual time.
const PATIENCE: Duration = Duration::from_secs(2);
/// A service that ignores the signal must not use up the time of the diagnosis.
const STOP_TIMEOUT: &str = "2s";
const START_TIMEOUT: &str = "15s";
/// The time in which the check must pass again. The longer one includes a start whose end cannot be seen.
const WINDOW: Duration = Duration::from_secs(4);
const WINDOW_WITH_START: Duration = Duration::from_secs(12);
/// A cluster that fails now and then must not pass by luck.
const PASSES: u32 = 4;

impl<'a> Writer<'a> {
    /// `steps` have the check that has failed. `None` if the cure is not allowed on this cluster.
    pub fn write_cure(&self, cure: &Cure, survey: &Survey, steps: Steps<'a>) -> Option<Vec<Line>> {
        let find = |name: &str| survey.service(name).filter(|own| self.may_treat(own));
        let limit = steps.usual_check + PATIENCE;
        let traffic = steps.probe(TRAFFIC_TIME, lenient(limit));
        let start =
            |service: &Target| service.step_with("start", json!({"timeout": START_TIMEOUT}));
        let (actions, window) = match cure {
            Cure::Nothing => return steps.check.map(|_| Phase::Control.lines([traffic])),
            Cure::Restart(name) => {
                let service = find(name)?;
                (
                    vec![self.write_stop(service), start(service)],
                    self.choose_window(service),
                )
            }
            Cure::Crash(name) => {
                let service = find(name)?;
                (
                    vec![service.step("kill"), start(service)],
                    WINDOW_WITH_START,
                )
            }
            Cure::Replace(name) => {
                let service = find(name)?;
                (vec![steps.recreate(service)], self.choose_window(service))
            }
            Cure::Reset(client, server) => {
                let [client, server] = [find(client)?, find(server)?].map(Target::in_step);
                let reset = json!(format!("reset {client} | {server}"));
                (vec![during(&reset, [traffic])], WINDOW / 2)
            }
            Cure::Prepare if self.stack.foreign_members.is_empty() => {
                (vec![self.write_prepare()?], WINDOW / 2)
            }
            Cure::Prepare => return None,
        };
        let keys = json!({
            "within": seconds(window),
            "count": steps.count_runs(PASSES),
            "limit": seconds(limit),
            "allow_hangs": true,
            "interval": "0.1s",
        });
        let probe = steps.check.map(|_| steps.probe(Duration::ZERO, keys))?;
        Some(Phase::Control.lines(actions.into_iter().chain([probe])))
    }

    /// The user has allowed faults only on the chosen ones of the machines that the kitchen did not create.
    fn may_treat(&self, service: &Target) -> bool {
        let stack = self.stack;
        service.members.iter().all(|member| {
            stack.settings.from.as_ref() != Some(member)
                && (stack.foreign_members.is_empty() || stack.is_chosen(member))
        })
    }

    fn write_stop(&self, service: &Target) -> Value {
        let is_container = self.stack.outline.service_of(&service.members[0]).is_some();
        service.step_with(
            "stop",
            json!({"stop_timeout": is_container.then_some(STOP_TIMEOUT)}),
        )
    }

    fn choose_window(&self, service: &Target) -> Duration {
        let first = &service.members[0];
        let shows_readiness = match self.stack.outline.service_of(first) {
            Some(own) => own.has_health_check,
            None => self
                .stack
                .cluster
                .member(first)
                .is_some_and(|own| own.service.ready.is_some()),
        };
        if shows_readiness {
            return WINDOW;
        }
        Duration::from_secs(self.setup_time.as_secs() / 2).clamp(WINDOW, WINDOW_WITH_START)
    }
}
