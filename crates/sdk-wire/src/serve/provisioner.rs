//! Answers for a provisioner.

use banquet_sdk::Provisioner;
use banquet_sdk_tools::settings::check;

use super::course::{Answer, Course, changed, done, other, plain};
use crate::convert;
use crate::message::{ConvergeResult, InputsResult, Nothing, Request};

pub(super) async fn answer(plugin: &dyn Provisioner, course: Course, request: Request) -> Answer {
    match request {
        Request::ProvisionerInputs(it) => plain(
            plugin
                .inputs(&course.cx(*it.context))
                .map(|paths| InputsResult { paths }),
        ),
        Request::ReportsChanges(it) => {
            let reports = plugin.reports_changes(&course.cx(*it.context));
            plain(reports.map(|()| Nothing {}))
        }
        Request::CheckSettings(it) => {
            let cx = course.cx(*it.context);
            let checked = check(&plugin.info(), &cx).and_then(|()| plugin.check(&cx));
            plain(checked.map(|()| Nothing {}))
        }
        Request::Introduce(it) => {
            let (cx, mut state) = (course.cx(*it.context), course.state(it.state));
            let work = plugin.introduce(&cx, &mut state);
            done(course.until_cancelled(work).await, &state)
        }
        Request::Converge(it) => {
            let (cx, mut state) = (course.cx(*it.context), course.state(it.state));
            let connection = course.connection(it.connection);
            let work = plugin.converge(&cx, &connection, &mut state);
            let converged = course.until_cancelled(work).await;
            changed(converged.map(ConvergeResult::from), &state)
        }
        Request::ProvisionerDoctor(it) => {
            let cx = course.cx(*it.context);
            let findings = course.until_cancelled(plugin.doctor(&cx)).await;
            plain(findings.map(convert::findings))
        }
        request => other(&request),
    }
}
