//! The `kitchen` command. [`registry::of_project`] gives its plugins to other programs.

// `main.rs` and the tests use `cli` and `report`.
#[doc(hidden)]
pub mod cli;
pub mod registry;
#[doc(hidden)]
pub mod report;
mod serve;

/// The version of Test Kitchen whose files, commands and output this program has. It stands wherever
/// Test Kitchen prints its own; this program's version stands beside it or in records.
const TEST_KITCHEN: &str = "4.1.0";

/// Reads a page of the repository. `include_str!` would recompile the tests after each edit of it.
#[cfg(test)]
fn read_page(path: &str) -> String {
    let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join(path);
    std::fs::read_to_string(path).expect("the page exists")
}
