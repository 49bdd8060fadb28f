//! Sums up what the processes of one member use, from `/proc`. `monitor::parse_usage` of banquet-network reads the text.

use std::collections::HashSet;
use std::fs;
use std::io::{self, ErrorKind};

use crate::tcp_table::{self, LISTEN, Socket};

/// The position of the start time among the fields of `stat` that follow the name.
const START_FIELD: usize = 19;

#[derive(Default)]
struct Process {
    started: u64,
    /// In KiB, like `reserved`. Files and shared memory do not count.
    memory: u64,
    reserved: u64,
    threads: u64,
    files: u64,
    file_limit: u64,
}

/// The first line has the start of the oldest process, the KiB of memory that are used, reserved and installed, the
/// threads, and the open files of the process that has most, with its limit. Each further line has the server of a
/// connection. The text is empty if no process runs.
pub fn describe(ids: impl Iterator<Item = u32>) -> io::Result<String> {
    let mut processes = Vec::new();
    for id in ids {
        match read_process(id) {
            Ok(process) => processes.push((id, process)),
            Err(error) if error.kind() == ErrorKind::PermissionDenied => return Err(error),
            // It has ended meanwhile.
            Err(_) => {}
        }
    }
    let oldest = processes.iter().min_by_key(|(_, process)| process.started);
    let busiest = processes.iter().max_by_key(|(_, process)| process.files);
    let Some(((id, oldest), (_, busiest))) = oldest.zip(busiest) else {
        return Ok(String::new());
    };
    let sum =
        |select: fn(&Process) -> u64| processes.iter().map(|(_, process)| select(process)).sum();
    let numbers: [u64; 7] = [
        oldest.started,
        sum(|process| process.memory),
        sum(|process| process.reserved),
        find_number(&fs::read_to_string("/proc/meminfo")?, "MemTotal:"),
        sum(|process| process.threads),
        busiest.files,
        busiest.file_limit,
    ];
    let mut lines = vec![numbers.map(|number| number.to_string()).join(" ")];
    lines.extend(
        list_outgoing(*id)
            .iter()
            .map(|socket| socket.remote.to_string()),
    );
    Ok(lines.join("\n"))
}

fn read_process(id: u32) -> io::Result<Process> {
    let read = |file: &str| {
        fs::read(format!("/proc/{id}/{file}"))
            .map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
    };
    let stat = read("stat")?;
    let (_, fields) = stat.rsplit_once(") ").unwrap_or_default();
    let started = fields
        .split(' ')
        .nth(START_FIELD)
        .and_then(|field| field.parse().ok());
    let started = started.ok_or(ErrorKind::InvalidData)?;
    // A child that nobody has waited for keeps nothing but its number.
    if fields.starts_with('Z') {
        return Ok(Process {
            started,
            threads: 1,
            ..Process::default()
        });
    }
    let status = read("status")?;
    Ok(Process {
        started,
        memory: find_number(&status, "RssAnon:") + find_number(&status, "VmSwap:"),
        reserved: find_number(&status, "VmData:"),
        threads: find_number(&status, "Threads:"),
        files: fs::read_dir(format!("/proc/{id}/fd"))?.count() as u64,
        file_limit: find_number(&read("limits")?, "Max open files"),
    })
}

/// The first number on the line with this `title`, or 0.
fn find_number(text: &str, title: &str) -> u64 {
    let rest = text.lines().find_map(|line| line.strip_prefix(title));
    let word = rest.and_then(|rest| rest.split_whitespace().next());
    word.and_then(|word| word.parse().ok()).unwrap_or(0)
}

/// The connections that programs in the network namespace of this process have opened, and not closed.
fn list_outgoing(id: u32) -> Vec<Socket> {
    let tables = ["tcp", "tcp6"].map(|name| fs::read_to_string(format!("/proc/{id}/net/{name}")));
    let lines = tables.iter().flatten().flat_map(|table| table.lines());
    let mut sockets: Vec<Socket> = lines.filter_map(tcp_table::parse_line).collect();
    let listeners = sockets.iter().filter(|socket| socket.state == LISTEN);
    let ports: HashSet<u16> = listeners.map(|socket| socket.local.port()).collect();
    sockets.retain(|socket| {
        socket.inode.is_some_and(|inode| inode > 0) && !ports.contains(&socket.local.port())
    });
    sockets
}
