//! The temporary directory of a project, and the files of the repository.

use std::path::{Path, PathBuf};

use tempfile::TempDir;

/// The root of the repository, whichever crate the test belongs to.
pub fn repository() -> PathBuf {
    let kit = Path::new(env!("CARGO_MANIFEST_DIR"));
    let root = kit.ancestors().nth(2).expect("the kit is in tests/kit");
    root.into()
}

/// A directory that is removed when it is dropped. Its methods take paths relative to it.
pub struct Directory(TempDir);

impl Default for Directory {
    fn default() -> Self {
        Self::with_prefix(".tmp")
    }
}

impl Directory {
    pub fn with_prefix(prefix: &str) -> Self {
        // The kitchen prints real paths, and on a Mac the usual one leads through a link.
        let parent = banquet_system::os::real_path(&std::env::temp_dir()).expect("TMPDIR exists");
        Self(TempDir::with_prefix_in(prefix, parent).expect("a temporary directory"))
    }

    pub fn path(&self) -> &Path {
        self.0.path()
    }

    /// Writes a file, and creates its parent directories.
    pub fn write(&self, path: &str, text: &str) {
        let path = self.path().join(path);
        std::fs::create_dir_all(path.parent().expect("a parent")).expect("directories");
        std::fs::write(&path, text).expect("a file of the project");
    }

    /// Writes an executable file.
    pub fn write_script(&self, path: &str, text: &str) {
        self.write(path, text);
        #[cfg(unix)]
        {
            use std::os::unix::fs::PermissionsExt;
            let mode = std::fs::Permissions::from_mode(0o755);
            // Another test's fork can inherit the open file, which then cannot be executed (ETXTBSY).
            // So it is replaced by a copy that only a child process has opened.
            let script = self.path().join(path);
            let copy = self.path().join(format!("{path}.copy"));
            let status = std::process::Command::new("cp")
                .args([&script, &copy])
                .status();
            assert!(status.expect("cp starts").success(), "cannot copy {path}");
            std::fs::set_permissions(&copy, mode).expect("mode of a script");
            std::fs::rename(copy, script).expect("a script in its place");
        }
    }

    pub fn read(&self, path: &str) -> String {
        let path = self.path().join(path);
        std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
    }

    pub fn has(&self, path: &str) -> bool {
        self.path().join(path).exists()
    }

    /// Copies the content of `source` into this directory, without any `.kitchen`.
    pub fn copy_from(&self, source: &Path) {
        copy_tree(source, self.path());
    }
}

fn copy_tree(from: &Path, to: &Path) {
    for entry in std::fs::read_dir(from).expect("a directory to copy") {
        let entry = entry.expect("an entry");
        let (source, target) = (entry.path(), to.join(entry.file_name()));
        if entry.file_name() == ".kitchen" {
            continue;
        }
        if source.is_dir() {
            std::fs::create_dir_all(&target).expect("a directory");
            copy_tree(&source, &target);
        } else {
            std::fs::copy(&source, &target).expect("a copy");
        }
    }
}
