//! The helper: a static Linux program that the Docker driver runs in a container of its own.
//!
//! It opens connections where the workstation has no route, and talks to the kernel of the engine.
//! The kitchen drives it with [`frame::Frame`]s on its standard input, and it exits when that input
//! ends. `src/main.rs` and `src/program/` are the program. This library is the kitchen's view of it.

#[cfg(target_os = "linux")]
pub mod copier;
pub mod copy_protocol;
pub mod frame;
#[cfg(target_os = "linux")]
pub mod holder;
pub mod netlink;
#[cfg(target_os = "linux")]
pub mod processes;
pub mod response;
#[cfg(target_os = "linux")]
mod system;
#[cfg(target_os = "linux")]
pub mod tap;
pub mod tap_protocol;
pub mod tcp_table;
#[cfg(target_os = "linux")]
pub mod usage;

/// The program for the processor of this build. Empty if the build could not make it.
pub static PROGRAM: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/banquet-helper"));

static OTHER_PROGRAM: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/banquet-helper-other"));

/// The program for a processor such as `x86_64` or `aarch64`, if the build could make it.
pub fn program_for(processor: &str) -> Option<&'static [u8]> {
    let program = match processor {
        std::env::consts::ARCH => PROGRAM,
        env!("BANQUET_OTHER_PROCESSOR") => OTHER_PROGRAM,
        _ => return None,
    };
    (!program.is_empty()).then_some(program)
}
