//! Describes a message by what stays the same from one piece of work to the next. It parses no protocol.

use std::hash::{DefaultHasher, Hash, Hasher};

const EXAMINED_BYTES: usize = 200;
const EXAMINED_WORDS: usize = 4;
/// Only the end of a word counts, because the byte before it may be a length that looks like a letter.
const ENDING: usize = 3;
/// The start of a record of TLS 1.2 and 1.3 with application data. Its length follows.
const TLS_RECORD: [u8; 3] = [0x17, 3, 3];

/// The only words of a payload that leave the tap.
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
        Self {
            hash: hasher.finish(),
            verb: verb.unwrap_or_default(),
        }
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
    fn tls_records_differ_only_by_their_length() {
        let shape = Shape::of(b"\x17\x03\x03\0\x05hello");
        assert_eq!(shape, Shape::of(b"\x17\x03\x03\0\x05world"));
        assert_ne!(shape, Shape::of(b"\x17\x03\x03\0\x06hello!"));
    }
}
