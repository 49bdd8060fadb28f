//! Compiles the helper as a static program, which the library embeds.

use std::env;
use std::path::{Path, PathBuf};
use std::process::Command;

fn main() -> std::io::Result<()> {
    println!("cargo::rerun-if-changed=src");
    println!("cargo::rerun-if-changed=rustc-arguments");
    let program = PathBuf::from(env::var_os("OUT_DIR").unwrap_or_default()).join("banquet-helper");
    if env::var("CARGO_CFG_TARGET_OS").as_deref() == Ok("linux") {
        let target = env::var("TARGET").unwrap_or_default();
        // musl gives a smaller program, and needs no static C library from the system.
        let compiled = compile(&target.replace("-gnu", "-musl"), &program)
            .or_else(|_| compile(&target, &program));
        let Err(message) = compiled else {
            return Ok(());
        };
        println!(
            "cargo::warning=the helper for container engines was not built. Install the static C \
             library (glibc-static) or Rust's musl target. {}",
            message.replace('\n', " ")
        );
    }
    std::fs::write(program, [])
}

fn compile(target: &str, program: &Path) -> Result<(), String> {
    let mut rustc = Command::new(env::var_os("RUSTC").unwrap_or_else(|| "rustc".into()));
    rustc
        .args(["@rustc-arguments", "src/main.rs", "--target", target, "-o"])
        .arg(program);
    if let Ok(linker) = env::var("RUSTC_LINKER") {
        rustc.arg(format!("-Clinker={linker}"));
    }
    let output = rustc.output().map_err(|error| error.to_string())?;
    if output.status.success() {
        Ok(())
    } else {
        Err(String::from_utf8_lossy(&output.stderr).into_owned())
    }
}
