//! The transport as an executable that the kitchen finds on the PATH.

use std::process::ExitCode;

fn main() -> ExitCode {
    let transport = banquet_kubernetes::KubernetesTransport::default();
    banquet_sdk_wire::serve::transport(transport, env!("CARGO_PKG_VERSION"))
}
