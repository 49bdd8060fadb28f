//! The helper of the driver as a program of its own, for the tests of this crate.

use std::process::ExitCode;

fn main() -> ExitCode {
    #[cfg(unix)]
    if let Some(code) = banquet_qemu::helper_main(std::env::args_os().skip(1)) {
        return code;
    }
    eprintln!("This program is started by the driver qemu.");
    ExitCode::FAILURE
}
