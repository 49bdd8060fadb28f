//! Servers and data that replace real ones in more than one test program or benchmark.

pub mod lab;
pub mod large_record;
pub mod remote_engine;
pub mod sshd;
pub mod windows;
