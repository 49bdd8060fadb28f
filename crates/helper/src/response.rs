//! Finds the end of an HTTP/1 response, for relays that pass it on unparsed.

/// Reading stops here. The kitchen accepts bodies of up to 1 MiB.
pub const MAX_RESPONSE: usize = 4 << 20;

/// Whether `response` needs no more bytes, by the rules of RFC 9112, section 6.3.
pub fn is_complete(response: &[u8], is_head_request: bool) -> bool {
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
