//! Describes a message by what stays the same from one piece of work to the next. It parses no protocol.

use std::hash::{DefaultHasher, Hash, Hasher};

const EXAMINED_BYTES: usize = 200;
const EXAMINED_WORDS: usize = 4;
/// Only the end of a word counts, because the byte before it may be a length that looks like a letter.
const ENDING: usize = 3;
/// The start of a record of TLS 1.2 and 1.3 with application data. Its length follows.
const TLS_RECORD: [u8; 3] = [0x17, 3, 3];

/// The only words of a payload that are stored.
const VERBS: &str = "GET POST PUT PATCH DELETE HEAD HTTP \
    SELECT INSERT UPDATE BEGIN START COMMIT ROLLBACK SAVEPOINT CREATE ALTER DROP WITH CALL FIND \
    SET SETEX SETNX DEL INCR EXPIRE HSET HGET HDEL SADD SREM ZADD ZREM MULTI EXEC EVAL EVALSHA \
    LPUSH RPUSH LPOP RPOP BLPOP BRPOP LMOVE BLMOVE RPOPLPUSH BRPOPLPUSH LREM LINDEX \
    XADD XREAD XREADGROUP XACK XDEL PUBLISH SUBSCRIBE UNSUBSCRIBE PUB MSG ACK PING";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shape {
    pub hash: u64,
    /// Empty unless the first word is a well-known one.
    pub verb: &'static str,
}

impl Shape {
    pub fn of(payload: &[u8]) -> Self {
        let mut hasher = DefaultHasher::new();
        if let Some(record) = payload.strip_prefix(&TLS_RECORD) {
            record.get(..2).hash(&mut hasher);
            return Self {
                hash: hasher.finish(),
                verb: "TLS",
            };
        }
        let start = &payload[..payload.len().min(EXAMINED_BYTES)];
        let tokens = start.split(|byte| !byte.is_ascii_alphanumeric());
        let words: Vec<&[u8]> = tokens
            .filter(|token| is_word(token))
            .take(EXAMINED_WORDS)
            .collect();
        for word in &words {
            word.last_chunk::<ENDING>().hash(&mut hasher);
        }
        let verb = words
            .first()
            .and_then(|word| find_verb(word).or_else(|| find_verb(&word[1..])));
        let verb = is_http2(payload).then_some("HTTP/2").or(verb);
        Self {
            hash: hasher.finish(),
            verb: verb.unwrap_or_default(),
        }
    }
}

/// The first line with its end, if it names HTTP/1. The kitchen parses it.
pub fn find_http_line(payload: &[u8]) -> Option<&[u8]> {
    const NAME: &[u8] = b"HTTP/1.";
    let line = payload.split_inclusive(|byte| *byte == b'\n').next()?;
    let last_word = line.rsplit(|byte| *byte == b' ').next()?;
    (line.starts_with(NAME) || last_word.starts_with(NAME)).then_some(line)
}

/// Whether it is the preface of HTTP/2, or begins with a whole frame of headers on a stream of the client.
fn is_http2(payload: &[u8]) -> bool {
    const HEADERS: u8 = 1;
    const END_HEADERS: u8 = 4;
    match *payload {
        [0, high, low, HEADERS, flags, 0, _, _, stream, ref rest @ ..] => {
            let length = usize::from(u16::from_be_bytes([high, low]));
            flags & END_HEADERS != 0 && stream % 2 == 1 && (1..=rest.len()).contains(&length)
        }
        _ => payload.starts_with(b"PRI * HTTP/2"),
    }
}

/// Numbers, parts of UUIDs and most random bytes are not words.
fn is_word(token: &[u8]) -> bool {
    let Some(ending) = token.last_chunk::<ENDING>() else {
        return false;
    };
    let has_one_case =
        ending.iter().all(u8::is_ascii_lowercase) || ending.iter().all(u8::is_ascii_uppercase);
    has_one_case
        && token[1..].iter().all(u8::is_ascii_alphabetic)
        && !token.iter().all(u8::is_ascii_hexdigit)
}

fn find_verb(word: &[u8]) -> Option<&'static str> {
    VERBS
        .split(' ')
        .find(|verb| verb.as_bytes().eq_ignore_ascii_case(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_and_binary_lengths_do_not_change_a_shape() {
        let shape = Shape::of(b"Q\0\0\0/INSERT INTO charges 17");
        assert_eq!(shape.verb, "INSERT");
        assert_eq!(shape, Shape::of(b"Q\0\0\0KINSERT INTO charges 4f2a-beef"));
        assert_ne!(shape, Shape::of(b"Q\0\0\0/INSERT INTO parcels 17"));
    }

    #[test]
    fn only_a_known_first_word_is_shown() {
        assert_eq!(Shape::of(b"AUTH select").verb, "");
        assert_eq!(Shape::of(b"*2\r\n$5\r\nlpush\r\n").verb, "LPUSH");
    }

    #[test]
    fn http2_is_recognised_on_an_open_connection() {
        assert_eq!(
            Shape::of(b"\0\0\x02\x01\x04\0\0\0\x07\x83\x86").verb,
            "HTTP/2"
        );
        assert_eq!(Shape::of(b"PRI * HTTP/2.0\r\n").verb, "HTTP/2");
        assert_eq!(Shape::of(b"\0\0\0\x08\x04\xd2\x16\x2f").verb, "");
    }

    #[test]
    fn only_a_line_of_http_leaves_the_tap() {
        let line = find_http_line(b"POST /pay HTTP/1.1\r\nAuthorization: secret\r\n");
        assert_eq!(line, Some(&b"POST /pay HTTP/1.1\r\n"[..]));
        assert_eq!(find_http_line(b"AUTH secret\r\nGET / HTTP/1.1\r\n"), None);
    }

    #[test]
    fn tls_records_differ_only_by_their_length() {
        let shape = Shape::of(b"\x17\x03\x03\0\x05hello");
        assert_eq!(shape, Shape::of(b"\x17\x03\x03\0\x05world"));
        assert_ne!(shape, Shape::of(b"\x17\x03\x03\0\x06hello!"));
    }
}
