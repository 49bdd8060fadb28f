//! Waits for systemd in a container, and explains a first process that has ended.

use std::time::Duration;

use banquet_sdk::{Connection, Context, Discard, Error, ErrorKind, Exec, Result};
use banquet_sdk_tools::shell::systemd;
use banquet_system::escapes;
use bollard::models::ContainerInspectResponse;
use bollard::query_parameters::LogsOptionsBuilder;
use futures::StreamExt;

use crate::config::spec::Spec;
use crate::containers::{container, find, old_systemd};
use crate::engine::client::{ASK_AGAIN, Engine};

/// Longest wait where the section says nothing.
const LIMIT: Duration = Duration::from_secs(60);
/// Time for the engine to notice that the first process has ended.
const EXIT: Duration = Duration::from_secs(5);
const SYSTEMD_POLL: Duration = Duration::from_millis(100);
const OUTPUT_LINES: usize = 10;
/// Limits the output that is shown, whose lines may have no end. A piece has at most 16 KiB.
const PIECES_PER_LINE: usize = 2;

/// Whether the first process of the container is an init that boots.
pub fn has_init(container: &ContainerInspectResponse) -> bool {
    names_init(container.path.iter().chain(container.args.iter().flatten()))
}

pub fn names_init<'a>(words: impl Iterator<Item = &'a String>) -> bool {
    let mut names = words.filter_map(|word| word.rsplit('/').next());
    names.any(|name| ["init", "systemd"].contains(&name))
}

/// Returns when systemd is up. A unit that failed, or a boot that takes too long, is only reported.
pub async fn wait(
    engine: &Engine,
    cx: &Context,
    spec: &Spec,
    id: &str,
    connecting: impl Future<Output = Result<Box<dyn Connection>>>,
) -> Result<()> {
    let limit = spec.boot_timeout.map_or(LIMIT, Duration::from_secs);
    let connection = connecting.await;
    let finding =
        old_systemd::find_conflict(engine, &cx.identity.platform, connection.as_deref().ok());
    let conflict = tokio::time::timeout(limit, finding).await.ok().flatten();
    if let Some(conflict) = &conflict {
        cx.note(format!("warning: {conflict}")).await;
    }
    let booting = async {
        let connection = connection?;
        if spec.keys.systemd {
            wait_for_start(cx, &*connection, limit).await?;
        }
        systemd::wait(cx, &*connection, limit, "boot_timeout").await
    };
    let error = match booting.await {
        Err(error) if error.kind == ErrorKind::Machine => error,
        result => return result.map_err(|error| error.with_hints(conflict.into_iter().collect())),
    };
    let ended = cx.poll("the exit", ASK_AGAIN, EXIT, || async {
        Ok(find::inspect(engine, id)
            .await?
            .filter(container::has_ended))
    });
    let Ok(found) = ended.await else {
        return Err(error);
    };
    let exit = describe_exit(engine, id, &found).await;
    let error = Error::machine(format!("boot the container: its first process {exit}"));
    if let Some(conflict) = conflict {
        return Err(error.hint(conflict));
    }
    Err(error.hint(if spec.keys.systemd {
        "Check that the image has systemd, and that no key of the driver takes away what `systemd` sets."
    } else {
        "For systemd, set `systemd: true`. It grants the rights that systemd needs, and a terminal for its messages."
    }))
}

/// A script may run before systemd, and until then the container looks like one without it.
async fn wait_for_start(cx: &Context, connection: &dyn Connection, limit: Duration) -> Result<()> {
    let question = Exec::new("test -d /run/systemd/system");
    let what = "the start of systemd (`boot_timeout`)";
    cx.poll(what, SYSTEMD_POLL, limit, || async {
        let status = connection.exec(&question, &Discard).await?;
        Ok(status.success().then_some(()))
    })
    .await
}

/// At most `count` lines from the end of the container's log.
pub async fn last_lines(engine: &Engine, id: &str, count: usize) -> Vec<String> {
    let options = LogsOptionsBuilder::default()
        .stdout(true)
        .stderr(true)
        .tail(&count.to_string())
        .build();
    let logs = engine.asked.logs(id, Some(options));
    let pieces = logs.filter_map(|piece| async { piece.ok().map(|it| it.to_string()) });
    let output: String = pieces
        .take(count.saturating_mul(PIECES_PER_LINE))
        .collect()
        .await;
    let lines = output
        .trim()
        .lines()
        .map(|it| escapes::shown(it.trim_end()));
    lines.take(count).collect()
}

/// "has ended with exit code …", with the last output of the container.
pub async fn describe_exit(engine: &Engine, id: &str, found: &ContainerInspectResponse) -> String {
    let output = match last_lines(engine, id, OUTPUT_LINES).await.join("\n") {
        text if text.is_empty() => "it said nothing".to_owned(),
        text => format!("its last words:\n{text}"),
    };
    let state = found.state.as_ref();
    let code = state.and_then(|it| it.exit_code).unwrap_or_default();
    format!("has ended with exit code {code}; {output}")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_init_is_known_by_its_name() {
        for (path, arguments, is_init) in [
            ("/sbin/init", json!([]), true),
            (
                "/entry.sh",
                json!(["/lib/systemd/systemd", "--system"]),
                true,
            ),
            ("sh", json!(["-c", "exec sleep 9"]), false),
        ] {
            let container = json!({"Path": path, "Args": arguments});
            let container = serde_json::from_value(container).unwrap();
            assert_eq!(has_init(&container), is_init, "{path}");
        }
    }
}
