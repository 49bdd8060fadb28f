//! Waits for systemd in a container.

use std::time::Duration;

use banquet_sdk::{Connection, Context, Result};
use banquet_sdk_tools::systemd;
use bollard::models::ContainerInspectResponse;

/// Longest wait where the section says nothing.
pub const LIMIT: Duration = Duration::from_secs(60);

/// Whether the first process of the container is an init that boots.
pub fn has_init(container: &ContainerInspectResponse) -> bool {
    let words = container.path.iter().chain(container.args.iter().flatten());
    let mut names = words.filter_map(|word| word.rsplit('/').next());
    names.any(|name| ["init", "systemd"].contains(&name))
}

/// Returns when systemd is up. A unit that failed, or a boot that takes longer than `limit`, is reported.
pub async fn wait(cx: &Context, connection: &dyn Connection, limit: Duration) -> Result<()> {
    systemd::wait(cx, connection, limit, "boot_timeout").await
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
