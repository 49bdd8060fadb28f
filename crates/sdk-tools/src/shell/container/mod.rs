//! What the plugins for containers share. Their shell code is plain: an image may have only busybox.

pub mod archive;
pub mod marker;

/// The name of the process that collects the orphans of a command, if process 1 is not an init.
pub const REAPER: &str = "kitchen-reaper";

/// Shell functions that end processes without leaving orphans. Commands need them if they have the
/// variable `BANQUET_NO_REAPER`, which means that neither an init nor the [`REAPER`] is above them.
pub const PROCESS_TREE: &str = include_str!("process_tree.sh");

/// Shell code for a person's terminal: bash where there is one.
pub const LOGIN: &str = "command -v bash >/dev/null && exec bash -l; exec sh -l";

/// Defines the shell function `watch`. Engines have no call that ends a command, so its input is
/// its lifeline: when descriptor 3 ends and the command in the arguments succeeds, `watch` kills the
/// session. It spares processes with a session of their own, which are daemons. Processes that became
/// another user need `sudo`.
pub const WATCH: &str = r#"
watch() {
    # Not on the call: a shell keeps what a call's redirection replaces, and so the pipe, open.
    exec <&3 3<&- >/dev/null 2>&1
    while read -r _; do :; done
    "$@" || exit
    for stat in /proc/[0-9]*/stat; do
        read -r pid rest <"$stat" && set -- ${rest##*) } && [ "$4" = $$ ] || continue
        kill -0 "$pid" || sudo -n sh -c "kill -9 $pid"
        [ "$3" = $$ ] || kill -9 "$pid"
    done
    kill -9 0
}
"#;

/// The image that stands for a platform's name, by kitchen-docker's rule: `ubuntu-22.04` is
/// `ubuntu:22.04`, `centos-7.9` is `centos:centos7`.
pub fn default_image(platform: &str) -> String {
    let mut parts = platform.split('-');
    let name = parts.next().unwrap_or(platform);
    match parts.next() {
        Some(release) if name == "centos" => {
            format!(
                "centos:centos{}",
                release.split('.').next().unwrap_or(release)
            )
        }
        Some(release) => format!("{name}:{release}"),
        None => name.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn images_of_platforms() {
        for (platform, image) in [
            ("ubuntu-22.04", "ubuntu:22.04"),
            ("centos-7.9", "centos:centos7"),
            ("debian", "debian"),
        ] {
            assert_eq!(default_image(platform), image);
        }
    }
}
