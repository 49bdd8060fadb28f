//! The `kitchen` command: it reads arguments ([`cli`]), names the plugins of this build
//! ([`registry`]) and makes events into what a person reads ([`report`]).

pub mod cli;
pub mod registry;
pub mod report;
mod serve;

/// The version of Test Kitchen whose files, commands and output this program has. It stands wherever
/// Test Kitchen prints its own; this program's version stands beside it or in records.
pub const TEST_KITCHEN: &str = "4.1.0";

/// Reads a page of the repository. `include_str!` would recompile the tests after each edit of it.
#[cfg(test)]
fn read_page(path: &str) -> String {
    let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join(path);
    std::fs::read_to_string(path).expect("the page exists")
}
