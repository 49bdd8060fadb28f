//! The key `build`.

use std::path::{Path, PathBuf};

use super::Named;
use super::mounts::FileUse;

keys! {
    /// The key `build`.
    Build {
        context: String,
        dockerfile: Option<String>,
        dockerfile_inline: Option<String>,
        args: Named<Option<String>>,
        labels: Named<String>,
        additional_contexts: Named<String>,
        secrets: Vec<FileUse>,
        tags: Vec<String>,
    }
}

impl Build {
    /// It need not exist.
    pub fn locate_dockerfile(&self) -> PathBuf {
        Path::new(&self.context).join(self.dockerfile.as_deref().unwrap_or("Dockerfile"))
    }

    /// Whether its Dockerfile is on the workstation.
    pub fn has_sources(&self) -> bool {
        Path::new(&self.context).is_dir()
            && (self.dockerfile_inline.is_some() || self.locate_dockerfile().is_file())
    }
}
