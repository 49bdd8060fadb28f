//! One timed request. The helper only finds the end of the response; the kitchen parses it.

use std::io::{self, ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use crate::frame::{CHUNK, join_fields};

/// Reading stops here. The kitchen accepts bodies of up to 1 MiB.
const MAX_RESPONSE: usize = 4 << 20;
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

/// Whether `response` needs no more bytes, by the rules of RFC 9112, section 6.3.
fn is_complete(response: &[u8], is_head_request: bool) -> bool {
    if !response.starts_with(b"HTTP/") {
        // Another protocol, unless it is too short to tell.
        return !b"HTTP/".starts_with(response);
    }
    let Some((head, body)) = split_head(response) else {
        return false;
    };
    let head = String::from_utf8_lossy(head).to_ascii_lowercase();
    let header = |name: &str| head.lines().find_map(|line| line.strip_prefix(name));
    match head.split_whitespace().nth(1).unwrap_or_default() {
        "101" | "204" | "304" => true,
        interim if interim.starts_with('1') => is_complete(body, is_head_request),
        _ if is_head_request => true,
        _ if header("transfer-encoding:").is_some() => has_last_chunk(body),
        _ => header("content-length:")
            .and_then(|length| length.trim().parse().ok())
            .is_some_and(|length: usize| body.len() >= length),
    }
}

fn split_line(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let end = bytes.iter().position(|byte| *byte == b'\n')?;
    Some((bytes[..end].trim_ascii_end(), &bytes[end + 1..]))
}

/// Splits after the first empty line.
fn split_head(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let mut rest = bytes;
    loop {
        let line;
        (line, rest) = split_line(rest)?;
        if line.is_empty() {
            return Some(bytes.split_at(bytes.len() - rest.len()));
        }
    }
}

fn has_last_chunk(mut body: &[u8]) -> bool {
    while let Some((line, rest)) = split_line(body) {
        let line = String::from_utf8_lossy(line);
        let digits = line.split(';').next().unwrap_or_default().trim();
        match usize::from_str_radix(digits, 16) {
            Ok(0) => return split_head(rest).is_some(),
            Ok(size) => body = rest.get(size.saturating_add(2)..).unwrap_or_default(),
            Err(_) => return true,
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_response_is_complete_with_its_last_byte_and_not_before() {
        for response in [
            "HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nabc",
            "HTTP/1.0 200 OK\ncontent-length:0\n\n",
            "HTTP/1.1 204 No Content\r\n\r\n",
            "HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\nx",
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5;a=b\r\n0\r\n\r\n\r\n0\r\nX: y\r\n\r\n",
        ] {
            let bytes = response.as_bytes();
            assert!(is_complete(bytes, false), "{response:?}");
            for length in 0..bytes.len() {
                assert!(
                    !is_complete(&bytes[..length], false),
                    "{response:?} {length}"
                );
            }
        }
    }

    #[test]
    fn a_body_without_a_length_ends_with_the_connection() {
        assert!(!is_complete(b"HTTP/1.0 200 OK\r\n\r\nabc", false));
    }

    #[test]
    fn nothing_follows_the_head_of_a_head_response_or_another_protocol() {
        assert!(is_complete(
            b"HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\n",
            true
        ));
        assert!(is_complete(b"SSH-2.0", false));
    }
}
