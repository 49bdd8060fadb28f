//! The tokens that open the API.

use std::path::Path;

use banquet_system::text;
use sha2::{Digest, Sha256};
use subtle::ConstantTimeEq;

/// Holds one token with all rights. No project sees it.
pub const VARIABLE: &str = "KITCHEN_SERVE_TOKEN";

/// The name of the token from [`VARIABLE`], and of a generated one.
const OWNER: &str = "owner";

/// A shorter token is probably a word, and masking it would damage the answers.
pub const SHORTEST_MASKED: usize = 12;

const LONGEST_FILE: u64 = 1 << 20;

/// Who has sent a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Caller {
    pub name: String,
    pub is_read_only: bool,
}

pub struct Tokens {
    known: Vec<(String, Caller)>,
    is_generated: bool,
}

impl Tokens {
    /// The tokens of `file` and of the variable, or else a new one. No error shows a token.
    pub fn read(file: Option<&Path>) -> Result<Self, String> {
        let mut known = Vec::new();
        if let Some(path) = file {
            let content = text::read(path, LONGEST_FILE).map_err(|it| it.to_string());
            let parsed = content.and_then(|content| parse(&content));
            known =
                parsed.map_err(|error| format!("read tokens from {}: {error}", path.display()))?;
        }
        let owner = Caller {
            name: OWNER.into(),
            is_read_only: false,
        };
        if let Some(token) = std::env::var_os(VARIABLE) {
            let token = token.to_string_lossy().trim().to_owned();
            add(&mut known, token, owner.clone())
                .map_err(|error| format!("{VARIABLE}: {error}"))?;
        }
        let is_generated = known.is_empty();
        if is_generated {
            known.push((hex::encode(rand::random::<[u8; 24]>()), owner));
        }
        Ok(Self {
            known,
            is_generated,
        })
    }

    pub fn generated(&self) -> Option<&str> {
        self.values().next().filter(|_| self.is_generated)
    }

    pub fn values(&self) -> impl Iterator<Item = &str> {
        self.known.iter().map(|(token, _)| token.as_str())
    }

    /// Compares `token` with every known one, so that the time says nothing about it.
    pub fn find(&self, token: &[u8]) -> Option<Caller> {
        let matching = self
            .known
            .iter()
            .filter(|(known, _)| are_equal(known.as_bytes(), token));
        matching.fold(None, |_, (_, caller)| Some(caller.clone()))
    }
}

/// Compares in constant time. The hashes hide the lengths too.
pub fn are_equal(secret: &[u8], given: &[u8]) -> bool {
    Sha256::digest(secret)[..]
        .ct_eq(&Sha256::digest(given)[..])
        .into()
}

fn parse(content: &str) -> Result<Vec<(String, Caller)>, String> {
    let mut known = Vec::new();
    for (line, number) in content.lines().zip(1..) {
        let words = line
            .split_whitespace()
            .take_while(|it| !it.starts_with('#'));
        let (name, token, is_read_only) = match words.collect::<Vec<_>>()[..] {
            [] => continue,
            [name, token] if token != "read-only" => (name, token, false),
            [name, token, "read-only"] => (name, token, true),
            _ => {
                return Err(format!(
                    "line {number} must be `NAME TOKEN` or `NAME TOKEN read-only`"
                ));
            }
        };
        let name = name.into();
        add(&mut known, token.into(), Caller { name, is_read_only })
            .map_err(|error| format!("line {number}: {error}"))?;
    }
    if known.is_empty() {
        return Err("it has no token".into());
    }
    Ok(known)
}

fn add(
    known: &mut Vec<(String, Caller)>,
    token: String,
    caller: Caller,
) -> Result<(), &'static str> {
    if token.is_empty() {
        return Err("it is empty");
    }
    if !token.bytes().all(|it| it.is_ascii_graphic()) {
        return Err("a token must consist of visible ASCII characters");
    }
    if known.iter().any(|(other, _)| *other == token) {
        return Err("another name has the same token");
    }
    known.push((token, caller));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_is_found_only_as_a_whole() {
        let known = parse("# team\r\nada one-1 # lead\r\n\r\nwall two-2 read-only\r\n").unwrap();
        let tokens = Tokens {
            known,
            is_generated: false,
        };
        let found = |token: &str| {
            tokens
                .find(token.as_bytes())
                .map(|it| (it.name, it.is_read_only))
        };
        assert_eq!(found("one-1"), Some(("ada".into(), false)));
        assert_eq!(found("two-2"), Some(("wall".into(), true)));
        assert_eq!(
            [found(""), found("one"), found("one-11"), found("ada")],
            [None, None, None, None]
        );
    }

    #[test]
    fn mistakes_name_the_line_and_not_the_token() {
        for (content, expected) in [
            ("hunter2", "line 1 must be"),
            ("hunter2 read-only", "line 1 must be"),
            ("a hunter2 readonly", "line 1 must be"),
            ("a hunter2\nb hunter2", "line 2: another name"),
            ("# none", "it has no token"),
        ] {
            let error = parse(content).unwrap_err();
            assert!(
                error.starts_with(expected) && !error.contains("hunter2"),
                "{error}"
            );
        }
    }
}
