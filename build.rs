//! Gives the build an identifier, which `kitchen version` prints after the version.
//!
//! It is the commit. If the sources differ from that commit, or there is no repository, it has a
//! digest of the sources.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

fn main() -> io::Result<()> {
    let sources = source_paths();
    for path in &sources {
        println!("cargo::rerun-if-changed={}", path.display());
    }
    let identifier = match current_commit() {
        Some(commit) if is_committed(&sources) => commit,
        Some(commit) => format!("{commit}.modified.{}", digest(&sources)?),
        None => format!("source.{}", digest(&sources)?),
    };
    println!("cargo::rustc-env=BANQUET_BUILD={identifier}");
    Ok(())
}

/// The files and directories that the program is compiled from.
fn source_paths() -> Vec<PathBuf> {
    let packages = ["crates", "plugins"]
        .into_iter()
        .flat_map(|parent| std::fs::read_dir(parent).into_iter().flatten().flatten());
    let mut paths: Vec<PathBuf> = packages
        .map(|package| package.path().join("src"))
        .chain(["src", "Cargo.toml", "Cargo.lock"].map(PathBuf::from))
        .filter(|path| path.exists())
        .collect();
    paths.sort();
    paths
}

fn current_commit() -> Option<String> {
    // A copy of the sources may lie inside the repository of another project.
    if !Path::new(".git").exists() {
        return None;
    }
    // The log of HEAD changes with each commit and checkout.
    for name in ["HEAD", "logs/HEAD"] {
        let path = git(&["rev-parse", "--git-path", name], &[])?;
        if Path::new(&path).exists() {
            println!("cargo::rerun-if-changed={path}");
        }
    }
    git(&["rev-parse", "--short=8", "HEAD"], &[])
}

fn is_committed(sources: &[PathBuf]) -> bool {
    let arguments = ["--no-optional-locks", "status", "--porcelain", "--"];
    git(&arguments, sources).is_some_and(|changes| changes.is_empty())
}

fn git(arguments: &[&str], paths: &[PathBuf]) -> Option<String> {
    let output = Command::new("git")
        .args(arguments)
        .args(paths)
        .output()
        .ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    output.status.success().then(|| text.trim().to_owned())
}

fn digest(sources: &[PathBuf]) -> io::Result<String> {
    let mut hasher = DefaultHasher::new();
    for root in sources {
        for entry in walkdir::WalkDir::new(root).sort_by_file_name() {
            let entry = entry?;
            if entry.file_type().is_file() {
                (entry.path(), std::fs::read(entry.path())?).hash(&mut hasher);
            }
        }
    }
    Ok(format!("{:08x}", hasher.finish() >> 32))
}
