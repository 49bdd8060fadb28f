//! Finds out whether `sudo` has `requiretty`. Test Kitchen gives every command a terminal, so its
//! projects never say so.

use std::sync::Arc;

use banquet_sdk::{Exec, Result};
use russh::Channel;
use russh::client::Msg;

use crate::exec::{Input, Text, run};
use crate::script::Script;
use crate::session::Session;

/// Succeeds if `sudo` refuses to work without a terminal. Listing the rules runs nothing as root.
const IS_REFUSED: &str = "case $(LC_ALL=C sudo -n -l 2>&1 >/dev/null) in\n\
    *'must have a tty'*) true ;;\n\
    *) false ;;\n\
    esac";

pub(crate) fn may_use_sudo(exec: &Exec, login_user: &str) -> bool {
    let changes_user = exec.user.as_deref().is_some_and(|user| user != login_user);
    login_user != "root" && (changes_user || exec.command.contains("sudo"))
}

/// False if `sudo` also needs a password: on a terminal it would wait for a person to type it.
pub(crate) async fn sudo_requires_one(
    session: &Arc<Session>,
    channel: Channel<Msg>,
) -> Result<bool> {
    if !succeeds(session, channel, IS_REFUSED, false).await? {
        return Ok(false);
    }
    match session.command_channel().await? {
        Some(channel) => succeeds(session, channel, "sudo -n true", true).await,
        None => Err(session.lost("open a session")),
    }
}

async fn succeeds(
    session: &Arc<Session>,
    channel: Channel<Msg>,
    command: &str,
    on_terminal: bool,
) -> Result<bool> {
    let script = Script::with_terminal(&Exec::new(command), &session.login(), on_terminal);
    let (input, mut output) = (Input::Bytes(&[]), Text::default());
    let status = run(session, channel, None, script, input, &mut output).await?;
    Ok(status.success())
}
