//! The three names of the driver and the transport.

/// The plugin of Test Kitchen whose keys and defaults apply.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Flavor {
    /// kitchen-docker.
    #[default]
    Docker,
    /// kitchen-dokken.
    Dokken,
    /// kitchen-docker_cli.
    Cli,
}

impl Flavor {
    pub fn name(self) -> &'static str {
        match self {
            Self::Docker => "docker",
            Self::Dokken => "dokken",
            Self::Cli => "docker_cli",
        }
    }
}
