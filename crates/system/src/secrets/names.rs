//! Which names are names of secrets.

use std::str::SplitAsciiWhitespace;

/// The least length of a value that looks generated.
pub(super) const SHORTEST_RANDOM: usize = 16;
/// Words, or ends of words, that name a secret wherever they stand; each also with an `s`.
const CERTAIN: [&str; 12] = [
    "password",
    "passwd",
    "passphrase",
    "passcode",
    "secret",
    "token",
    "apikey",
    "credential",
    "jwt",
    "bearer",
    "cookie",
    "mnemonic",
];
/// What stands before `key` where the key itself is written and not the place of one.
const KEYS: [&str; 12] = [
    "access",
    "account",
    "api",
    "application",
    "auth",
    "encryption",
    "hmac",
    "licence",
    "license",
    "nonce",
    "secret",
    "shared",
];
/// What stands before `key` where the value is the key itself or the place of one.
const PRIVATE_KEYS: [&str; 7] = [
    "admin", "app", "master", "priv", "private", "session", "signing",
];
/// Last words that name a secret, unless its value is a path.
const LAST_WORDS: [&str; 8] = [
    "auth",
    "authorization",
    "hmac",
    "masterauth",
    "pepper",
    "psk",
    "pw",
    "salt",
];
/// What stands before `key` where it is for all to see, or no key of a lock.
const OPEN_KEYS: [&str; 10] = [
    "cache",
    "foreign",
    "host",
    "hostkey",
    "partition",
    "primary",
    "pub",
    "public",
    "routing",
    "sort",
];
/// Last words of names whose values point to something.
const POINTERS: [&str; 14] = [
    "arn",
    "dir",
    "directory",
    "file",
    "files",
    "id",
    "ids",
    "location",
    "name",
    "names",
    "path",
    "paths",
    "url",
    "uri",
];
/// Last words of names whose values say something about a secret.
const ABOUT: [&str; 33] = [
    "age",
    "algorithm",
    "authentication",
    "backend",
    "bits",
    "count",
    "days",
    "enabled",
    "endpoint",
    "expiry",
    "field",
    "format",
    "header",
    "hours",
    "length",
    "manager",
    "method",
    "minutes",
    "mode",
    "parameter",
    "policy",
    "prefix",
    "prompt",
    "provider",
    "required",
    "rounds",
    "seconds",
    "size",
    "stdin",
    "timeout",
    "ttl",
    "type",
    "version",
];
/// Words that end like an abbreviation of `password` and mean something else.
const NO_PASSWORDS: [&str; 7] = [
    "askpass",
    "bypass",
    "compass",
    "oldpwd",
    "overpass",
    "trespass",
    "underpass",
];
/// Names of users and of what is beside a secret without being one.
const BESIDE: [&str; 12] = [
    "account", "database", "db", "enabled", "host", "hostname", "login", "port", "region", "type",
    "user", "username",
];
/// Values that say how, not what: they keep nobody out.
const MODES: [&str; 29] = [
    "accept",
    "accept-new",
    "agent",
    "always",
    "ask",
    "auto",
    "basic",
    "bearer",
    "certificate",
    "default",
    "digest",
    "disabled",
    "enabled",
    "false",
    "kerberos",
    "negotiate",
    "never",
    "nil",
    "none",
    "ntlm",
    "null",
    "off",
    "optional",
    "plaintext",
    "prompt",
    "required",
    "true",
    "vagrant",
    "yes",
];

/// What a name says of its value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Says {
    /// It is a secret, whatever it looks like.
    Secret,
    /// The value is a secret, unless it is a path, an address or the name of a key file.
    UnlessPlace,
    /// The value is a secret, unless it is a path or an address with a scheme.
    UnlessPath,
    /// The name does not suggest a secret.
    Nothing,
}

/// The words of a name: `dbPassword` and `DB-PASSWORD` have two.
struct Words(String);

impl Words {
    fn of(name: &str) -> Self {
        let mut spaced = String::with_capacity(name.len() + 4);
        let mut before = b' ';
        for byte in name.bytes() {
            if before.is_ascii_lowercase() && byte.is_ascii_uppercase() {
                spaced.push(' ');
            }
            let is_kept = byte.is_ascii_alphanumeric();
            spaced.push(if is_kept {
                byte.to_ascii_lowercase().into()
            } else {
                ' '
            });
            before = byte;
        }
        Self(spaced)
    }

    fn iter(&self) -> SplitAsciiWhitespace<'_> {
        self.0.split_ascii_whitespace()
    }

    fn last(&self) -> Option<&str> {
        self.iter().next_back()
    }
}

fn is_certain(word: &str) -> bool {
    let ends = |word: &str| CERTAIN.iter().any(|secret| word.ends_with(secret));
    ends(word) || word.strip_suffix('s').is_some_and(ends) || matches!(word, "cred" | "creds")
}

/// What `name` says of a text below it.
pub(super) fn says(name: &str) -> Says {
    let words = Words::of(name);
    let words: Vec<&str> = words.iter().collect();
    let Some((last, before)) = words.split_last() else {
        return Says::Nothing;
    };
    // `DOCKER_AUTH_CONFIG` of GitLab, `AUTH_HEADER`.
    if matches!(words[..], [.., "auth", "config" | "header"]) {
        return Says::UnlessPath;
    }
    if matches!(words[..], ["vault", .., "secret", "id"]) {
        return Says::Secret;
    }
    if POINTERS.contains(last) || ABOUT.contains(last) {
        return Says::Nothing;
    }
    if words.iter().any(|word| is_certain(word)) {
        // A list of files with credentials is written under the same name as the credentials.
        let files = last.starts_with("cred");
        return if files {
            Says::UnlessPath
        } else {
            Says::Secret
        };
    }
    let short = last.ends_with("pass") || last.ends_with("pwd");
    if short && !NO_PASSWORDS.contains(last) && (*last != "pwd" || !before.is_empty()) {
        return Says::UnlessPath;
    }
    match (before, *last) {
        (_, last) if LAST_WORDS.contains(&last) => Says::UnlessPath,
        // `BW_SESSION` of Bitwarden; that of a desktop is its name.
        (_, "session")
            if name.ends_with("SESSION") && !["desktop", "kde", "xdg"].contains(&words[0]) =>
        {
            Says::UnlessPath
        }
        ([.., "otp" | "totp"], "seed") => Says::Secret,
        ([_, ..], "pat") => Says::UnlessPath,
        _ if key_kind(&words).is_some_and(|kind| KEYS.contains(&kind)) => Says::Secret,
        _ if key_kind(&words).is_some_and(|kind| PRIVATE_KEYS.contains(&kind)) => Says::UnlessPlace,
        ([.., kind], "key") if OPEN_KEYS.contains(kind) => Says::Nothing,
        // The `KeyError` of Python and Ruby names an entry that is missing.
        (["key"], "error") => Says::Nothing,
        _ if words.contains(&"key") => Says::UnlessPlace,
        _ => Says::Nothing,
    }
}

/// The word before `key` at the end of a name: `auth` in `AUTH_KEY`, `AUTH_KEYS` and `AUTHKEY`.
fn key_kind<'a>(words: &[&'a str]) -> Option<&'a str> {
    match words {
        [.., kind, "key" | "keys"] => Some(kind),
        [.., last] => last.strip_suffix("key"),
        [] => None,
    }
}

/// Whether `value` below `name` is a secret.
pub(super) fn is_secret(name: &str, value: &str) -> bool {
    if is_private_key(value) {
        return true;
    }
    let says = match says(name) {
        Says::Nothing => false,
        Says::Secret => true,
        Says::UnlessPlace => !is_place(value),
        Says::UnlessPath => !is_path(value),
    };
    says && !is_known(name, value) && !is_reference(value)
}

/// A stricter test than [`says`], for names in files, commands and logs, where `key` and
/// `password_encryption` are common: the name must end with the word for the secret.
pub(super) fn is_credential(name: &str, value: &str) -> bool {
    let words = Words::of(name);
    let words: Vec<&str> = words.iter().collect();
    let kind = key_kind(&words);
    let is_key = kind.is_some_and(|kind| KEYS.contains(&kind) || PRIVATE_KEYS.contains(&kind));
    let is_named = match says(name) {
        Says::Nothing => false,
        Says::Secret => {
            is_key
                || words.last().is_some_and(|last| is_certain(last))
                || words.ends_with(&["key", "base"])
        }
        // Alone, these are also the result of a test and the name of a method.
        Says::UnlessPath if matches!(words[..], ["pass" | "auth"]) => {
            value.contains(|letter: char| !letter.is_ascii_alphabetic()) && value.len() >= 6
        }
        Says::UnlessPath => true,
        Says::UnlessPlace => is_key && !is_place(value),
    };
    is_named
        && !value.is_empty()
        && !is_path(value)
        && !is_known(name.trim_start_matches('-'), value)
}

/// Whether one of the words of `name` is in `wanted`.
pub(super) fn has_word(name: &str, wanted: &[&str]) -> bool {
    Words::of(name).iter().any(|word| wanted.contains(&word))
}

/// Whether a number below `name` is a secret: one may have so many tokens, and no key is a number.
pub(super) fn has_numbers(name: &str) -> bool {
    let is_one = |last: &str| last.ends_with("pass") || !last.ends_with('s');
    matches!(says(name), Says::Secret | Says::UnlessPath)
        && Words::of(name).last().is_some_and(is_one)
}

/// Whether all that is below `name`, at any depth, is secret: `secrets`, `passwords`, `credentials`,
/// and any other name of a secret that has a list or a map below it.
pub(super) fn is_room(name: &str) -> bool {
    // `credentials-service` is the name of something else.
    let names_it = |last: &str| is_certain(last) || (last == "key" && says(name) == Says::Secret);
    Words::of(name).last().is_some_and(names_it)
}

/// Whether `name` in a room of credentials names what is beside the secret: the user, the host.
pub(super) fn is_beside(name: &str, room: &str) -> bool {
    let words = Words::of(name);
    let Some(last) = words.last() else {
        return false;
    };
    match Words::of(room).last() {
        Some(room) if room.starts_with("cred") => {
            BESIDE.contains(&last) || POINTERS.contains(&last)
        }
        _ => matches!(last, "user" | "username"),
    }
}

/// Whether the value keeps nobody out: the password of every Vagrant box, a mode, its own name.
pub(super) fn is_known(name: &str, value: &str) -> bool {
    MODES.iter().any(|mode| value.eq_ignore_ascii_case(mode)) || value.eq_ignore_ascii_case(name)
}

/// Whether the text is a path or an address with a scheme.
pub(super) fn is_path(text: &str) -> bool {
    // One key in 64 begins with a slash in base64.
    let is_base64 = text.len() >= 20
        && !text.contains(['.', '_', '-'])
        && (text.ends_with('=') || text.contains('+') || text.matches('/').count() == 1);
    (text.starts_with(['/', '~', '\\']) && !is_base64)
        || text.starts_with("./")
        || text.starts_with("../")
        || text.contains("://")
        || text.get(1..3) == Some(":\\")
}

/// Whether the text is the place of a key: a path, an address, a file's name.
pub(super) fn is_place(text: &str) -> bool {
    let ends = [".pem", ".key", ".pub", ".gpg", ".asc"];
    let is_in_name = |letter: char| letter.is_alphanumeric() || "._-+/@ <>".contains(letter);
    let is_mail = text
        .split_once('@')
        .is_some_and(|(_, host)| host.contains('.'));
    is_path(text)
        || ((text.starts_with('.') || is_mail) && text.chars().all(is_in_name))
        || ends.iter().any(|end| text.ends_with(end))
}

/// Whether the text only refers to a secret: a variable of a shell, an expression.
pub(super) fn is_reference(text: &str) -> bool {
    let text = text.trim();
    let variable = text.strip_prefix('$').is_some_and(|name| {
        let name = name
            .strip_prefix('{')
            .map_or(name, |it| it.trim_end_matches('}'));
        let is_name = |c: char| c.is_ascii_alphanumeric() || c == '_';
        !name.is_empty()
            && !name.starts_with(|c: char| c.is_ascii_digit())
            && name.chars().all(is_name)
    });
    variable
        || (text.starts_with("{{") && text.ends_with("}}"))
        || (text.starts_with("<%") && text.ends_with("%>"))
        || (text.starts_with("$(") && text.ends_with(')'))
}

/// Whether a word of a command or program stands for a secret, and is not one itself.
pub(super) fn is_placeholder(text: &str) -> bool {
    let starts = [
        "${", "$(", "$env:", "{", "#{", "%s", "%(", "<", "`", "\\", "***", "...",
    ];
    let variable = text.split(['/', ':', '.', '\\']).next().unwrap_or(text);
    text == "$" || is_reference(variable) || starts.iter().any(|start| text.starts_with(start))
}

/// Whether it looks generated: long, and with digits among its letters.
pub(super) fn is_random(text: &str) -> bool {
    text.len() >= SHORTEST_RANDOM
        && text.contains(|letter: char| letter.is_ascii_digit())
        && text.contains(|letter: char| letter.is_ascii_alphabetic())
}

/// The first word of a command line, without its quotes.
pub(super) fn first_word(text: &str) -> &str {
    let quote = text.chars().next().filter(|it| matches!(it, '"' | '\''));
    match quote {
        Some(quote) => text[1..].split(quote).next().unwrap_or_default(),
        None => {
            let ends = |c: char| c.is_whitespace() || c.is_control() || ";&|,()<>\"'`".contains(c);
            text.split(ends).next().unwrap_or_default()
        }
    }
}

/// Whether the text has a private key in it.
pub(super) fn is_private_key(text: &str) -> bool {
    text.contains("-----BEGIN")
        && (text.contains("PRIVATE KEY-----") || text.contains("PRIVATE KEY BLOCK-----"))
}

/// A line around a key, which is the same for all keys.
pub(super) fn is_fence(line: &str) -> bool {
    line.trim_start().starts_with("-----")
}
