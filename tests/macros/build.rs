//! Finds the basic requirements that this machine lacks.

#[path = "src/basics.rs"]
mod basics;
#[path = "src/missing.rs"]
mod missing;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!(
        "cargo::rustc-env=MISSING_BASICS={}",
        missing::find().join(",")
    );
}
