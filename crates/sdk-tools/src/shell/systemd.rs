//! Waits for systemd on a machine. Until it is up, it mounts directories over files that are there
//! already, such as uploads in `/tmp`, and nothing answers on its bus.

use std::time::Duration;

use banquet_sdk::{Connection, Context, ErrorKind, Exec, Result, wording};
use banquet_system::process::Collect;

const ASK_AGAIN: Duration = Duration::from_millis(100);

/// Prints what systemd says of itself, and the units that failed; `none` where it is not there. In
/// its first moments it calls itself offline, and then nothing is printed.
const ASK: &str = "command -v systemctl >/dev/null || { echo none; exit 0; }\n\
    case $(readlink /proc/1/exe 2>/dev/null) in */systemd) [ -d /run/systemd/system ] || exit 0; esac\n\
    systemctl is-system-running 2>/dev/null | cat\n\
    systemctl list-units --failed --plain --no-legend 2>/dev/null | cut -d ' ' -f 1\n\
    exit 0";

/// Returns when systemd is up, or after `limit`, which the setting `key` changes. Failed units and a
/// boot that takes longer are notes, not errors. Fails if the connection does.
pub async fn wait(
    cx: &Context,
    connection: &dyn Connection,
    limit: Duration,
    key: &str,
) -> Result<()> {
    let waited = cx.poll("waiting for systemd", ASK_AGAIN, limit, || ask(connection));
    let note = match waited.await {
        Ok(failed) if failed.is_empty() => return Ok(()),
        Ok(failed) => format!("systemd is up, but units failed: {}", failed.join(", ")),
        Err(error) if error.kind == ErrorKind::Timeout => {
            let limit = wording::time(limit);
            format!("systemd is not up after {limit} (`{key}`); going on")
        }
        Err(error) => return Err(error),
    };
    cx.note(note).await;
    Ok(())
}

/// The units that failed; none while systemd is starting.
async fn ask(connection: &dyn Connection) -> Result<Option<Vec<String>>> {
    let said = Collect::default();
    connection.exec(&Exec::new(ASK), &said).await?;
    Ok(answer(&said.into_parts().0))
}

fn answer(said: &str) -> Option<Vec<String>> {
    let mut lines = said.lines();
    match lines.next()? {
        "none" | "offline" | "running" => Some(Vec::new()),
        "degraded" | "maintenance" => Some(lines.map(str::to_owned).collect()),
        // starting, initializing, or no bus yet.
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn degraded_is_up_and_its_units_are_named() {
        assert_eq!(answer(""), None);
        assert_eq!(answer("starting\n"), None);
        assert_eq!(answer("running\n"), Some(vec![]));
        assert_eq!(answer("none\n"), Some(vec![]));
        let failed = vec!["a.service".to_owned(), "b.mount".to_owned()];
        assert_eq!(answer("degraded\na.service\nb.mount\n"), Some(failed));
    }
}
