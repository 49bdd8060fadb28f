//! Recognises a systemd that cannot boot with the engine's cgroup v2. It does not exit there, but freezes.

use banquet_sdk::{Connection, Exec};
use banquet_system::process::Collect;
use bollard::models::SystemInfoCgroupVersionEnum;

use crate::engine::client::Engine;

/// The first version that works with the kernel's final interface of cgroup v2.
const FIRST_WITH_CGROUP_V2: u32 = 230;

/// Releases with an older version, without punctuation.
const OLD_RELEASES: [&str; 6] = [
    "centos7",
    "oraclelinux7",
    "rhel7",
    "amazonlinux2",
    "ubuntu1604",
    "debian8",
];

const ADVICE: &str = "Use a newer release, a virtual machine (the driver `qemu` or `vagrant`), or an engine with cgroup v1 (the kernel option `systemd.unified_cgroup_hierarchy=0`).";

/// Says why systemd will not boot. The name of the platform counts too, because the container may have ended.
pub async fn find_conflict(
    engine: &Engine,
    platform: &str,
    connection: Option<&dyn Connection>,
) -> Option<String> {
    let info = engine.asked.info().await.ok()?;
    if info.cgroup_version != Some(SystemInfoCgroupVersionEnum::_2) {
        return None;
    }
    let is_old =
        is_old_release(platform) || read_version(connection?).await? < FIRST_WITH_CGROUP_V2;
    is_old.then(|| format!("The systemd that comes with {platform} cannot boot on this engine: it needs cgroup v1, and the engine has cgroup v2. {ADVICE}"))
}

async fn read_version(connection: &dyn Connection) -> Option<u32> {
    let output = Collect::default();
    connection
        .exec(&Exec::new("systemctl --version"), &output)
        .await
        .ok()?;
    let (text, _) = output.into_parts();
    text.split_whitespace().nth(1)?.parse().ok()
}

fn is_old_release(platform: &str) -> bool {
    let mut name = String::new();
    platform.split(['-', '.', '_', ':']).any(|part| {
        name.push_str(part);
        OLD_RELEASES.contains(&name.as_str())
    })
}

#[cfg(test)]
mod tests {
    use super::is_old_release;

    #[test]
    fn release_is_compared_as_a_whole_number() {
        for platform in [
            "centos-7",
            "centos-7.9",
            "centos7",
            "amazonlinux-2",
            "ubuntu-16.04",
        ] {
            assert!(is_old_release(platform), "{platform}");
        }
        for platform in ["centos-stream-9", "amazonlinux-2023", "debian-12"] {
            assert!(!is_old_release(platform), "{platform}");
        }
    }
}
