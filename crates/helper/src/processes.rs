//! Lists, measures and signals the processes of one container, from the process namespace of its engine.
//! Only from there does SIGKILL reach the container's process 1.
//!
//! The kitchen calls [`answer`] itself if it may, and otherwise runs the helper with the arguments
//! `processes CONTAINER_ID`.

use std::fs::{self, File};
use std::io::{self, Read, Write};

use crate::frame::{Frame, HEADER, Kind, VERSION};
use crate::system::send_signal;

const ID_LENGTH: usize = 64;
const MAX_COMMAND_LINE: usize = 4096;

/// Answers the request in each frame, until the standard input ends.
pub fn serve(container: &str) -> io::Result<()> {
    let (mut input, mut output) = (io::stdin().lock(), io::stdout().lock());
    let mut reply = Frame::new(Kind::Ready, VERSION, []);
    loop {
        output.write_all(&reply.encode())?;
        output.flush()?;
        let mut header = [0; HEADER];
        if input.read_exact(&mut header).is_err() {
            return Ok(());
        }
        let mut frame = Frame::from_header(header)?;
        input.read_exact(&mut frame.payload)?;
        reply = match answer(container, &String::from_utf8_lossy(&frame.payload)) {
            Ok(text) => Frame::new(Kind::Done, frame.id, text),
            Err(error) => Frame::new(Kind::Failed, frame.id, error.to_string()),
        };
    }
}

/// Executes `list`, `usage` or `signal NUMBER PROCESS…` for the container with this full id.
///
/// A line of the list has a process's id, parent, session, name and command line, with tabs between
/// them. A process that has ended or is not in the container gets no signal.
pub fn answer(container: &str, request: &str) -> io::Result<String> {
    if container.len() != ID_LENGTH || !container.bytes().all(|it| it.is_ascii_hexdigit()) {
        return Err(io::Error::other("the id of the container is invalid"));
    }
    let number = |text: &str| text.parse::<i32>().map_err(io::Error::other);
    match request.split(' ').collect::<Vec<_>>()[..] {
        ["list"] => Ok(list_inside(container)?.filter_map(describe).collect()),
        ["usage"] => crate::usage::describe(list_inside(container)?.map(i32::cast_unsigned)),
        ["signal", signal, ref processes @ ..] => {
            for process in processes {
                send(container, number(process)?, number(signal)?)?;
            }
            Ok(String::new())
        }
        _ => Err(io::Error::other("the request is unknown")),
    }
}

fn list_inside(container: &str) -> io::Result<impl Iterator<Item = i32>> {
    let entries = fs::read_dir("/proc")?.flatten();
    let all = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    Ok(all.filter(|process| is_inside(container, *process)))
}

/// Podman's monitor has a control group with the same id.
fn is_inside(container: &str, process: i32) -> bool {
    let groups = fs::read_to_string(format!("/proc/{process}/cgroup")).unwrap_or_default();
    groups.contains(container) && !groups.contains(&format!("conmon-{container}"))
}

fn describe(process: i32) -> Option<String> {
    let read = |file: &str| {
        let mut bytes = fs::read(format!("/proc/{process}/{file}")).ok()?;
        bytes.truncate(MAX_COMMAND_LINE);
        Some(String::from_utf8_lossy(&bytes).replace(char::is_control, " "))
    };
    let (stat, line) = (read("stat")?, read("cmdline")?);
    let (name, rest) = stat.split_once('(')?.1.rsplit_once(") ")?;
    let [state, parent, _, session, ..] = rest.split(' ').collect::<Vec<_>>()[..] else {
        return None;
    };
    let line = line.trim_end();
    (state != "Z").then(|| format!("{process}\t{parent}\t{session}\t{name}\t{line}\n"))
}

fn send(container: &str, process: i32, signal: i32) -> io::Result<()> {
    // The descriptor keeps naming this process, even if another gets its number after the check.
    let directory = match File::open(format!("/proc/{process}")) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        opened => opened?,
    };
    if !is_inside(container, process) {
        return Ok(());
    }
    send_signal(&directory, process, signal)
}
