//! Faults inside a container that its settings rule out.

use std::path::Path;

use banquet_sdk::{Error, InsideFault};

use crate::config::settings::Settings;

/// Why a container with these settings cannot have this fault.
pub fn lacks(settings: &Settings, fault: &InsideFault) -> Option<Error> {
    match fault {
        InsideFault::Signal => {
            let mut fields = settings.fields.iter();
            let is_shared = fields.any(|it| it.0 == "/HostConfig/PidMode" && it.1 == "host");
            is_shared.then(|| {
                Error::unsupported("the container shares the processes of its host")
                    .hint("Leave `--pid host` out.")
            })
        }
        InsideFault::Fill(path) => (!may_be_mounted(settings, Path::new(path))).then(|| {
            Error::unsupported(format!("{path} is on a disk of the host"))
                .hint(format!("Add `tmpfs: {{{path}: size=64m}}` to the driver."))
                .hint("If the path leads through a link, write the real path.")
        }),
    }
}

/// Whether `path` can be on another file system than the container's own.
fn may_be_mounted(settings: &Settings, path: &Path) -> bool {
    // Only the engine knows what is behind a volume.
    let volumes = [
        &settings.volume,
        &settings.volumes,
        &settings.binds,
        &settings.volumes_from,
        &settings.mount,
    ];
    // Podman and systemd put all but the first in memory by themselves.
    let usual = ["/dev", "/run", "/tmp"];
    let mut in_memory = settings.tmpfs.0.iter().map(|it| &*it.0).chain(usual);
    settings.has_capability("SYS_ADMIN")
        || volumes.iter().any(|it| !it.0.is_empty())
        || in_memory.any(|it| path.starts_with(it))
}
