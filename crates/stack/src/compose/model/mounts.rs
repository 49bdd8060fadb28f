//! The files of a service: its `volumes`, `secrets` and `configs`.

use std::path::Path;

keys! {
    /// One entry of a service's `volumes`.
    Mount {
        #[serde(rename = "type")]
        kind: String,
        /// A path, the key of a volume, or an image. It is empty for an anonymous volume.
        source: String,
        target: String,
        read_only: bool,
        bind: Option<BindOptions>,
        volume: Option<VolumeOptions>,
    }
}

keys! {
    /// The key `bind` of a mount.
    BindOptions {
        propagation: Option<String>,
        create_host_path: Option<bool>,
    }
}

keys! {
    /// The key `volume` of a mount.
    VolumeOptions {
        nocopy: bool,
        subpath: String,
    }
}

keys! {
    /// One entry of the project's `secrets` or `configs`.
    FileSource {
        file: Option<String>,
        /// The name of the variable that has its content.
        environment: Option<String>,
        content: Option<String>,
        /// The value of that variable, which the kitchen passes to each call of Compose.
        #[serde(rename = "x-kitchen-value")]
        value: Option<String>,
    }
}

keys! {
    /// One entry of a service's `secrets` or `configs`.
    FileUse {
        source: String,
        target: Option<String>,
    }
}

/// The kinds of files that Compose puts into a container.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileKind {
    Secret,
    Config,
}

impl FileKind {
    pub const ALL: [Self; 2] = [Self::Secret, Self::Config];

    /// Its name, for a sentence.
    pub fn word(self) -> &'static str {
        match self {
            Self::Secret => "secret",
            Self::Config => "config",
        }
    }

    /// The path of `used` in the container.
    pub fn locate(self, used: &FileUse) -> String {
        let target = used.target.as_ref().unwrap_or(&used.source);
        match self {
            _ if target.starts_with('/') => target.clone(),
            Self::Secret => format!("/run/secrets/{target}"),
            Self::Config => format!("/{target}"),
        }
    }
}

impl Mount {
    /// A bind of `source`. `creates` says whether the engine makes a directory if that is missing.
    pub fn new_bind(source: &str, target: String, read_only: bool, creates: bool) -> Self {
        Self {
            kind: "bind".into(),
            source: source.into(),
            target,
            read_only,
            bind: Some(BindOptions {
                create_host_path: Some(creates),
                ..BindOptions::default()
            }),
            ..Self::default()
        }
    }

    /// The path of a bind.
    pub fn host_path(&self) -> Option<&Path> {
        (self.kind == "bind").then(|| Path::new(&self.source))
    }

    /// The key of a named volume.
    pub fn volume_key(&self) -> Option<&str> {
        (self.kind == "volume" && !self.source.is_empty()).then_some(&self.source)
    }
}
