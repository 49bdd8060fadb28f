//! Runs commands and tests on Debian's stock kernel, in the emulated machine of `fixtures/stock-kernel`.

use std::process::Command;

use crate::directory::repository;

/// Returns the output of a command, which must succeed. The kernel lacks `missing_modules`, and `nft_numgen`
/// as LinuxKit does.
#[track_caller]
pub fn run(command: &[&str], missing_modules: &[&str]) -> String {
    let output = Command::new(repository().join("fixtures/stock-kernel/run"))
        .env(
            "WITHOUT",
            format!("nft_numgen {}", missing_modules.join(" ")),
        )
        .args(command)
        .output()
        .expect("the script starts");
    let printed = String::from_utf8_lossy(&output.stdout).into_owned();
    println!("{printed}{}", String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "the guest: {}", output.status);
    printed
}

/// Runs the tests of this program whose names contain `filter`, also ignored ones. The caller's own name must
/// contain `stock_kernel`, so that it does not run again in the guest.
#[track_caller]
pub fn run_tests(filter: &str) {
    let program = std::env::current_exe().expect("the path of the test program");
    let program = program.to_string_lossy();
    let printed = run(
        &[&program, "--include-ignored", "--skip=stock_kernel", filter],
        &[],
    );
    assert!(printed.contains(filter), "no test matches {filter}");
}
