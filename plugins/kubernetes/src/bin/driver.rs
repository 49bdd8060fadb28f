//! The driver as an executable that the kitchen finds on the PATH.

use std::process::ExitCode;

fn main() -> ExitCode {
    let driver = banquet_kubernetes::Kubernetes::default();
    banquet_sdk_wire::serve::driver(driver, env!("CARGO_PKG_VERSION"))
}
