//! The `kitchen` command: arguments in, exit code out.

use std::process::ExitCode;

fn main() -> ExitCode {
    // Tests on a Compose cluster call this program as `docker`.
    #[cfg(feature = "docker")]
    if let Some(code) = banquet_docker::wrapper_main(std::env::args_os()) {
        return code;
    }
    // The sandbox executes this same program anew inside the namespaces of an instance.
    #[cfg(feature = "sandbox")]
    if let Some(code) = banquet_sandbox::helper_main(std::env::args_os().skip(1)) {
        return code;
    }
    // The driver qemu runs its network switch, and starts QEMU, through this program.
    #[cfg(all(unix, feature = "qemu"))]
    if let Some(code) = banquet_qemu::helper_main(std::env::args_os().skip(1)) {
        return code;
    }
    // A heartbeat asks from a process of its own.
    if let Some(asked) = banquet_core::run::asker_main(std::env::args_os().skip(1)) {
        return match asked {
            Ok(()) => ExitCode::SUCCESS,
            Err(error) => {
                eprintln!("heartbeat: {error}");
                ExitCode::FAILURE
            }
        };
    }
    // The shell of a login makes a session of its own.
    if let Some(code) = kitchen::cli::session_main(std::env::args_os().skip(1)) {
        return code;
    }
    kitchen::cli::main(std::env::args_os())
}
