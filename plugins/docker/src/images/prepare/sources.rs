//! Repairs the package sources of an image that gets no other preparation, as in a cluster.
//! `sources.sh` decides by the release that the image has.

use banquet_sdk::{Connection, Context, Exec};
use banquet_system::process::Collect;

const SCRIPT: &str = include_str!("sources.sh");

const OLD_DEBIAN_NUMBERS: [&str; 4] = ["7", "8", "9", "10"];
const OLD_DEBIAN_NAMES: [&str; 4] = ["wheezy", "jessie", "stretch", "buster"];

/// Whether the name of the platform or the image suggests an old release. Other containers are
/// spared the command.
pub fn may_have_moved(platform: &str, image: &str) -> bool {
    [platform, image].iter().any(|name| {
        let name = name.rsplit('/').next().unwrap_or(name).to_lowercase();
        let words = Vec::from_iter(name.split(|it: char| !it.is_ascii_alphanumeric()));
        let number = |word: &str| word.parse::<u32>().ok();
        match words[..] {
            [first, ..] if first.starts_with("centos") => true,
            ["debian", release, ..] if OLD_DEBIAN_NUMBERS.contains(&release) => true,
            // Only the April release of an even year has long-term support.
            ["ubuntu", year, month, ..] => number(year)
                .zip(number(month))
                .is_some_and(|(year, month)| year < 14 || year % 2 == 1 || month != 4),
            // The tags of many images end with the name of their Debian release.
            _ => words.iter().any(|it| OLD_DEBIAN_NAMES.contains(it)),
        }
    })
}

/// Repairs a new container. One without a shell or a writable `/etc` installs nothing anyway, so a
/// failure is ignored.
pub async fn repair(cx: &Context, connection: &dyn Connection) {
    let mut exec = Exec::new(format!("{SCRIPT}use_archive ''"));
    exec.user = Some("0".into());
    let output = Collect::default();
    let status = connection.exec(&exec, &output).await;
    if status.is_ok_and(banquet_sdk::ExitStatus::success) {
        for line in output.into_parts().0.lines() {
            cx.note(line).await;
        }
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests;
