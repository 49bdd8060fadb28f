//! Answers for a transport and its connections.

use banquet_sdk::{LoginCommand, Transport};
use banquet_sdk_tools::settings::check;

use super::connections::Connections;
use super::course::{Answer, Course, plain};
use crate::convert;
use crate::message::{ConnectionId, LoginResult, Nothing, Request, TargetResult};

pub(super) async fn answer(
    plugin: &dyn Transport,
    connections: &Connections,
    course: Course,
    request: Request,
) -> Answer {
    match request {
        Request::CheckTransport(it) => {
            let cx = course.cx_of_transport(*it.context);
            let checked = check(&plugin.info(), &cx).and_then(|()| plugin.check(&cx));
            plain(checked.map(|()| Nothing {}))
        }
        Request::Connect(it) => {
            let cx = course.cx_of_transport(*it.context);
            let state = course.state(it.state);
            let connected = course.until_cancelled(plugin.connect(&cx, &state)).await;
            plain(connected.map(|connection| ConnectionId {
                connection: connections.add(connection),
            }))
        }
        Request::Login(it) => {
            let cx = course.cx_of_transport(*it.context);
            let state = course.state(it.state);
            let login = course.until_cancelled(plugin.login(&cx, &state)).await;
            plain(login.map(|login| login_result(&login)))
        }
        Request::Target(it) => {
            let cx = course.cx_of_transport(*it.context);
            let target = plugin.target(&cx, &course.state(it.state));
            plain(target.map(|target| TargetResult { target }))
        }
        Request::TransportDoctor(it) => {
            let cx = course.cx_of_transport(*it.context);
            let findings = course.until_cancelled(plugin.doctor(&cx)).await;
            plain(findings.map(convert::findings))
        }
        Request::Close(it) => {
            connections.close(&it.connection);
            plain(Ok(Nothing {}))
        }
        request => connections.answer(&course, request).await,
    }
}

fn login_result(LoginCommand(command): &LoginCommand) -> LoginResult {
    let text = |it: &std::ffi::OsStr| it.to_string_lossy().into_owned();
    LoginResult {
        program: text(command.get_program()),
        arguments: command.get_args().map(text).collect(),
        environment: command
            .get_envs()
            .filter_map(|(name, value)| Some((text(name), text(value?))))
            .collect(),
        directory: command.get_current_dir().map(Into::into),
    }
}
