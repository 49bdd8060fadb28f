//! The settings of helpers that have one task, and are not shared.

use bollard::models::{ContainerCreateBody, HostConfig, Mount};

use super::launch::{Site, base_config, host_config};

#[derive(Clone, Copy)]
pub enum Task<'a> {
    /// Lists, measures and signals the processes of the container with this id, and no others.
    Processes { container: &'a str },
    /// Occupies addresses. It starts in `network`, and with `is_lasting` it outlives this process.
    Placeholder { network: &'a str, is_lasting: bool },
    /// Holds the packets of an nftables chain in a member's network stack. It outlives this process.
    Holder { site: &'a Site, chain: &'a str },
    /// Reports the messages in a member's network stack.
    Tap { site: &'a Site },
    /// Keeps the volume of this name mounted. It outlives this process.
    VolumeKeeper { volume: &'a str },
    /// Copies, describes or removes files of any owner in its mounts.
    Files {
        mounts: &'a [Mount],
        arguments: &'a [String],
    },
}

impl Task<'_> {
    pub(super) fn body(self) -> ContainerCreateBody {
        match self {
            Self::Holder { site, chain } => ContainerCreateBody {
                cmd: Some(vec!["hold".into(), chain.into()]),
                host_config: Some(allow_raw_sockets(site)),
                ..ContainerCreateBody::default()
            },
            Self::Tap { site } => ContainerCreateBody {
                cmd: Some(vec!["tap".into()]),
                stdin_once: Some(true),
                host_config: Some(allow_raw_sockets(site)),
                ..ContainerCreateBody::default()
            },
            Self::VolumeKeeper { volume } => ContainerCreateBody {
                host_config: Some(HostConfig {
                    binds: Some(vec![format!("{volume}:/volume:ro,nocopy")]),
                    network_mode: Some("none".into()),
                    ..base_config()
                }),
                ..ContainerCreateBody::default()
            },
            Self::Files { mounts, arguments } => ContainerCreateBody {
                cmd: Some(arguments.into()),
                stdin_once: Some(true),
                network_disabled: Some(true),
                host_config: Some(HostConfig {
                    mounts: Some(mounts.into()),
                    network_mode: Some("none".into()),
                    userns_mode: Some("host".into()),
                    cap_add: Some(
                        [
                            "CHOWN",
                            "DAC_OVERRIDE",
                            "FOWNER",
                            "FSETID",
                            "SETFCAP",
                            "SETUID",
                        ]
                        .map(String::from)
                        .into(),
                    ),
                    // Otherwise SELinux would demand new labels on the user's files.
                    security_opt: Some(vec!["label=disable".into()]),
                    ..base_config()
                }),
                ..ContainerCreateBody::default()
            },
            Self::Processes { container } => ContainerCreateBody {
                cmd: Some(vec!["processes".into(), container.into()]),
                stdin_once: Some(true),
                host_config: Some(HostConfig {
                    network_mode: Some("none".into()),
                    pid_mode: Some("host".into()),
                    userns_mode: Some("host".into()),
                    // The second lets it count the open files of other users.
                    cap_add: Some(vec!["KILL".into(), "DAC_READ_SEARCH".into()]),
                    ..base_config()
                }),
                ..ContainerCreateBody::default()
            },
            Self::Placeholder {
                network,
                is_lasting,
            } => ContainerCreateBody {
                stdin_once: Some(!is_lasting),
                host_config: Some(HostConfig {
                    network_mode: Some(network.into()),
                    cap_add: Some(vec!["NET_ADMIN".into()]),
                    // 8 means that it answers no ARP request.
                    sysctls: Some([("net.ipv4.conf.all.arp_ignore".into(), "8".into())].into()),
                    ..base_config()
                }),
                ..ContainerCreateBody::default()
            },
        }
    }
}

fn allow_raw_sockets(site: &Site) -> HostConfig {
    let mut config = host_config(site);
    if let Some(capabilities) = &mut config.cap_add {
        capabilities.push("NET_RAW".into());
    }
    config
}
