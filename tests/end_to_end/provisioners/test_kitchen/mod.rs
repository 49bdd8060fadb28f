//! Projects that were written for Test Kitchen.

#[cfg(target_os = "linux")]
mod containers;
mod files;
#[cfg(target_os = "linux")]
mod playbooks;
#[cfg(target_os = "linux")]
mod surroundings;

/// Puts the stand-ins last on the PATH, so that a real InSpec wins. Removes built images at the end.
#[cfg(target_os = "linux")]
struct Building(crate::support::Project);

#[cfg(target_os = "linux")]
impl Building {
    fn new(project: crate::support::Project) -> Self {
        let path = std::env::var("PATH").unwrap();
        let path = format!("{path}:{}/fixtures/stand-ins", env!("CARGO_MANIFEST_DIR"));
        Self(project.env("PATH", &path))
    }
}

#[cfg(target_os = "linux")]
impl Drop for Building {
    fn drop(&mut self) {
        let _ = self.0.command("destroy").output();
        let _ = self.0.command("gc --all --yes").output();
    }
}
