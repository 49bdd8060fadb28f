//! Answers for a verifier.

use banquet_sdk::Verifier;
use banquet_sdk_tools::settings::check;

use super::course::{Answer, Course, changed, done, other, plain};
use crate::convert;
use crate::message::{InputsResult, Nothing, Request, VerifyResult};

pub(super) async fn answer(plugin: &dyn Verifier, course: Course, request: Request) -> Answer {
    match request {
        Request::VerifierInputs(it) => plain(
            plugin
                .inputs(&course.cx(*it.context))
                .map(|paths| InputsResult { paths }),
        ),
        Request::Tests(it) => plain(plugin.tests(&course.cx(*it.context))),
        Request::Check(it) => {
            let cx = course.cx(*it.context);
            let checked = check(&plugin.info(), &cx).and_then(|()| plugin.check(&cx));
            plain(checked.map(|()| Nothing {}))
        }
        Request::Setup(it) => {
            let (cx, mut state) = (course.cx(*it.context), course.state(it.state));
            let connection = course.connection(it.connection);
            let work = plugin.setup(&cx, &connection, &mut state);
            done(course.until_cancelled(work).await, &state)
        }
        Request::Verify(it) => {
            let (cx, mut state) = (course.cx(*it.context), course.state(it.state));
            let connection = course.connection(it.connection);
            let work = plugin.verify(&cx, &connection, &mut state);
            let cases = course.until_cancelled(work).await;
            let result = cases.map(|cases| VerifyResult {
                cases: Some(cases.into_iter().map(Into::into).collect()),
                state: None,
            });
            changed(result, &state)
        }
        Request::Examine(it) => {
            let cx = course.cx(*it.context);
            let connection = course.connection(it.connection);
            let work = plugin.examine(&cx, &connection);
            plain(course.until_cancelled(work).await.map(convert::findings))
        }
        Request::VerifierDoctor(it) => {
            let cx = course.cx(*it.context);
            let findings = course.until_cancelled(plugin.doctor(&cx)).await;
            plain(findings.map(convert::findings))
        }
        request => other(&request),
    }
}
