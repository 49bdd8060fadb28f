//! Compiles the helper as static Linux programs, which the library embeds.
//!
//! Rust's musl targets bring their own C library, and rust-lld links for every processor. So no
//! system needs a C cross-compiler. `HELPER_RUSTC` names another compiler that has these targets.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, io};

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=src");
    println!("cargo::rerun-if-changed=rustc-arguments");
    println!("cargo::rerun-if-env-changed=HELPER_RUSTC");
    let directory = PathBuf::from(env::var_os("OUT_DIR").unwrap_or_default());
    let own = env::var("CARGO_CFG_TARGET_ARCH").unwrap_or_default();
    let other = if own == "x86_64" { "aarch64" } else { "x86_64" };
    println!("cargo::rustc-env=BANQUET_OTHER_PROCESSOR={other}");
    watch_installed_targets();

    let program = directory.join("banquet-helper");
    let compiled = compile_with_musl(&own, &program)
        .or_else(|message| compile_for_own_target(&program).ok_or(message));
    if let Err(message) = compiled {
        println!(
            "cargo::warning=the helper for Docker was not built. Run `rustup target add \
             {own}-unknown-linux-musl`, and build again. The compiler said: {}",
            message.lines().next().unwrap_or_default()
        );
        fs::write(program, [])?;
    }
    // Few users have an engine on another processor, so this one is left out without a warning.
    let program = directory.join("banquet-helper-other");
    compile_with_musl(other, &program).or_else(|_| fs::write(program, []))
}

fn compiler() -> Command {
    let named = env::var_os("HELPER_RUSTC").or_else(|| env::var_os("RUSTC"));
    Command::new(named.unwrap_or_else(|| OsString::from("rustc")))
}

/// Makes cargo run this script again after `rustup target add`.
fn watch_installed_targets() {
    let Ok(output) = compiler().args(["--print", "sysroot"]).output() else {
        return;
    };
    let targets = Path::new(String::from_utf8_lossy(&output.stdout).trim()).join("lib/rustlib");
    // Only rustup has the list, which is quicker to check than the directory.
    if let Some(path) = [targets.join("components"), targets]
        .iter()
        .find(|it| it.exists())
    {
        println!("cargo::rerun-if-changed={}", path.display());
    }
}

fn compile_with_musl(processor: &str, program: &Path) -> Result<(), String> {
    compile(
        &format!("{processor}-unknown-linux-musl"),
        Some("rust-lld"),
        program,
    )
}

/// On Linux, the system's linker and static C library work too.
fn compile_for_own_target(program: &Path) -> Option<()> {
    let target = env::var("TARGET")
        .ok()
        .filter(|it| it.contains("-linux-"))?;
    let linker = env::var("RUSTC_LINKER").ok();
    let targets = [target.replace("-gnu", "-musl"), target];
    targets
        .iter()
        .find_map(|it| compile(it, linker.as_deref(), program).ok())
}

fn compile(target: &str, linker: Option<&str>, program: &Path) -> Result<(), String> {
    let output = compiler()
        .args(["@rustc-arguments", "src/main.rs", "--target", target, "-o"])
        .arg(program)
        .args(linker.map(|it| format!("-Clinker={it}")))
        .output()
        .map_err(|error| error.to_string())?;
    if output.status.success() {
        Ok(())
    } else {
        Err(String::from_utf8_lossy(&output.stderr).into_owned())
    }
}
