//! One timed request. The helper only finds the end of the response; the kitchen parses it.

use std::io::{self, ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use crate::frame::{CHUNK, join_fields};
use crate::response::{MAX_RESPONSE, is_complete};

/// `EMFILE` and `ENFILE`: the helper's own problem, which must not count against the target.
const OUT_OF_FILES: [i32; 2] = [24, 23];

pub fn run(target: SocketAddr, timeout: Duration, request: &[u8]) -> io::Result<Vec<u8>> {
    let started = Instant::now();
    let (outcome, bytes) = match TcpStream::connect_timeout(&target, timeout) {
        Ok(_) if request.is_empty() => ("response", Vec::new()),
        Ok(stream) => match read_response(stream, request, started + timeout) {
            Some(response) => ("response", response),
            None => ("timeout", Vec::new()),
        },
        Err(error) if error.kind() == ErrorKind::TimedOut => ("timeout", Vec::new()),
        Err(error) if OUT_OF_FILES.contains(&error.raw_os_error().unwrap_or(0)) => {
            return Err(error);
        }
        Err(error) => ("connect", error.to_string().into_bytes()),
    };
    let micros = started.elapsed().as_micros().to_string();
    Ok(join_fields(&[&micros, outcome], &bytes))
}

/// None if the deadline passes. If the connection breaks, the result is what came before.
fn read_response(mut stream: TcpStream, request: &[u8], deadline: Instant) -> Option<Vec<u8>> {
    let (mut response, mut buffer) = (Vec::new(), vec![0; CHUNK]);
    // A request fits into the socket's buffer, and a failure shows in the read.
    let _ = stream.write_all(request);
    while response.len() < MAX_RESPONSE && !is_complete(&response, request.starts_with(b"HEAD ")) {
        let left = deadline.checked_duration_since(Instant::now())?;
        stream.set_read_timeout(Some(left)).ok()?;
        match stream.read(&mut buffer) {
            Err(error) if error.kind() == ErrorKind::WouldBlock => return None,
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Ok(0) | Err(_) => break,
            Ok(length) => response.extend_from_slice(&buffer[..length]),
        }
    }
    Some(response)
}
