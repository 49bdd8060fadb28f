//! Takes the place of shell tools in tests, because Windows has none of them.

use std::io;
use std::net::TcpStream;
use std::process::{Command, ExitCode, Stdio};

fn main() -> io::Result<ExitCode> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let holder = |address: &str| {
        let mut command = Command::new(std::env::current_exe()?);
        command.args(["hold", address]).spawn()
    };
    match arguments[..] {
        ["print", ref words @ ..] => println!("{words:?}"),
        // The test sees the life of this process as a connection, and ends it by closing that.
        ["hold", address] => {
            io::copy(&mut TcpStream::connect(address)?, &mut io::sink())?;
        }
        ["wait-for-holder", address] => {
            holder(address)?.wait()?;
        }
        ["leave-holder", address] => drop(holder(address)?),
        // Runs a program, interrupts it when the input ends, and exits as it does.
        ["interrupt", program, ref rest @ ..] => {
            let mut child = Command::new(program)
                .args(rest)
                .stdin(Stdio::null())
                .spawn()?;
            io::copy(&mut io::stdin(), &mut io::sink())?;
            press_ctrl_c(child.id())?;
            std::process::exit(child.wait()?.code().unwrap_or(1));
        }
        // As an interpreter, it gets the path of a script.
        ["verifier", ..] => {
            return Ok(banquet_sdk_wire::serve::verifier(
                banquet_dummy::verifier::Dummy,
                "1",
            ));
        }
        _ => return Err(io::Error::other(format!("unknown arguments {arguments:?}"))),
    }
    Ok(ExitCode::SUCCESS)
}

#[cfg(unix)]
fn press_ctrl_c(id: u32) -> io::Result<()> {
    // A minimal system has `kill` only in its shell.
    Command::new("/bin/sh")
        .args(["-c", &format!("kill -INT {id}")])
        .status()
        .map(drop)
}

/// Reaches all processes of the console, as the key does.
#[cfg(windows)]
#[allow(
    unsafe_code,
    reason = "the standard library cannot send console events"
)]
fn press_ctrl_c(_id: u32) -> io::Result<()> {
    use windows_sys::Win32::System::Console::{
        CTRL_C_EVENT, GenerateConsoleCtrlEvent, SetConsoleCtrlHandler,
    };
    // SAFETY: neither call takes a pointer. The first makes this process ignore the event.
    let is_sent = unsafe {
        SetConsoleCtrlHandler(None, 1) != 0 && GenerateConsoleCtrlEvent(CTRL_C_EVENT, 0) != 0
    };
    is_sent.then_some(()).ok_or_else(io::Error::last_os_error)
}
