//! The notation that JSON, EDN and the `print` of common languages share: quoted text, lists and maps.

use std::borrow::Cow;

/// Brackets that are nested deeper cannot be read.
pub(crate) const MAX_DEPTH: usize = 32;

/// Names that languages print before the brackets of a collection or of a boxed value.
const WRAPPERS: [&str; 13] = [
    "",
    "#",
    "@",
    "set",
    "Set",
    "frozenset",
    "deque",
    "dict_keys",
    "dict_values",
    "array",
    "np.int64",
    "Decimal",
    "Some",
];

const QUOTES: [char; 2] = ['"', '\''];

pub(crate) fn is_separator(character: char) -> bool {
    character == ',' || character.is_whitespace()
}

/// The length of the quoted text at the start of `text`, with its quotes.
fn quoted_length(text: &str) -> Option<usize> {
    let quote = text.chars().next().filter(|it| QUOTES.contains(it))?;
    let mut characters = text.char_indices().skip(1);
    while let Some((index, character)) = characters.next() {
        if character == quote {
            return Some(index + 1);
        }
        if character == '\\' {
            characters.next();
        }
    }
    None
}

/// The apostrophe in `it's` opens nothing, but that in Python's `b'x'` does.
pub(crate) fn can_open_quote(before: &str) -> bool {
    let before = before.strip_suffix(['b', 'u']).unwrap_or(before);
    !before.ends_with(char::is_alphanumeric)
}

/// The text from the opening brace, if `text` begins with a map. A tag of EDN may precede it.
pub(crate) fn object_start(text: &str) -> Option<&str> {
    let is_name = |it: char| it.is_alphanumeric() || "_-./".contains(it);
    let rest = match text.strip_prefix('#').filter(|it| it.starts_with(is_name)) {
        Some(tag) => tag.trim_start_matches(is_name).trim_start(),
        None => text,
    };
    rest.starts_with('{').then_some(rest)
}

/// The length up to the first `is_end` outside of quotes and brackets. `None` if these do not match.
fn item_length(text: &str, is_end: fn(char) -> bool) -> Option<usize> {
    let (mut index, mut closers) = (0, Vec::new());
    while let Some(character) = text[index..].chars().next() {
        match character {
            _ if closers.len() > MAX_DEPTH => return None,
            _ if closers.is_empty() && is_end(character) => break,
            '"' | '\'' if can_open_quote(&text[..index]) => {
                index += quoted_length(&text[index..])? - 1;
            }
            '[' => closers.push(']'),
            '(' => closers.push(')'),
            '{' => closers.push('}'),
            ']' | ')' | '}' if closers.pop() != Some(character) => return None,
            _ => {}
        }
        index += character.len_utf8();
    }
    closers.is_empty().then_some(index)
}

pub(crate) fn is_nested_too_deeply(text: &str) -> bool {
    let mut depth = 0_usize;
    text.chars().any(|it| {
        depth += usize::from("[({".contains(it));
        depth = depth.saturating_sub(usize::from("])}".contains(it)));
        depth > MAX_DEPTH
    })
}

/// Splits at blanks and commas. `None` if quotes or brackets do not match.
pub(crate) fn split_items(mut text: &str) -> Option<Vec<&str>> {
    let mut items = Vec::new();
    loop {
        text = text.trim_start_matches(is_separator);
        if text.is_empty() {
            return Some(items);
        }
        let (item, rest) = text.split_at(item_length(text, is_separator)?);
        items.push(item);
        text = rest;
    }
}

/// The first word, which may be quoted, and the text after it.
pub(crate) fn split_word(text: &str) -> Option<(Cow<'_, str>, &str)> {
    let text = text.trim_start();
    let ends_word = |at: &usize| text[*at..].chars().next().is_none_or(char::is_whitespace);
    let length = quoted_length(text)
        .filter(ends_word)
        .or_else(|| text.find(char::is_whitespace))
        .unwrap_or(text.len());
    let (word, rest) = text.split_at(length);
    (!word.is_empty()).then(|| (unquote(word).unwrap_or(word.into()), rest.trim_start()))
}

/// The items of `text` if all of it is one list.
pub(crate) fn list_items(text: &str) -> Option<Vec<&str>> {
    let text = strip_type(text).unwrap_or(text);
    let (wrapper, list) = text.split_at(text.find(['[', '(', '{'])?);
    // JavaScript and redis-cli print these descriptions in place of a value.
    let is_description = list.starts_with("[object ") || list.starts_with("(empty ");
    if !WRAPPERS.contains(&wrapper) || is_description {
        return None;
    }
    let mut brackets = [('[', ']'), ('(', ')'), ('{', '}')].into_iter();
    let body = brackets.find_map(|(open, close)| list.strip_prefix(open)?.strip_suffix(close))?;
    split_items(body)
}

/// The list in Ruby's `#<Set: {1}>`, JavaScript's `Set(1) { 1 }` and Go's `[]int{1}`.
fn strip_type(text: &str) -> Option<&str> {
    if let Some(rest) = text.strip_prefix("#<Set: ") {
        return rest.strip_suffix('>');
    }
    if let Some(rest) = text.strip_prefix("Set(") {
        let rest = rest.trim_start_matches(|it: char| it.is_ascii_digit());
        return rest.strip_prefix(") ");
    }
    let rest = text.strip_prefix("[]")?;
    Some(rest.trim_start_matches(char::is_alphanumeric)).filter(|it| it.starts_with(['{', '(']))
}

/// The entries of a map in braces.
pub(crate) struct Map<'a> {
    /// Names without quotes, and values as they are printed.
    pub entries: Vec<(Cow<'a, str>, &'a str)>,
    /// False if the text is broken after these entries.
    pub is_complete: bool,
}

pub(crate) fn parse_map(text: &str) -> Option<Map<'_>> {
    let mut rest = text.strip_prefix('{')?.trim_start();
    let mut entries = Vec::new();
    while let Some((name, value, after)) = split_entry(rest) {
        entries.push((name, value));
        rest = after.trim_start_matches(is_separator);
    }
    Some(Map {
        entries,
        is_complete: rest == "}",
    })
}

/// Splits off `"a": 1`, `a: 1`, `:a=>1` or `:a 1`.
fn split_entry(text: &str) -> Option<(Cow<'_, str>, &str, &str)> {
    let keyword = text.strip_prefix(':');
    let text = keyword.unwrap_or(text);
    let is_name = |it: char| it.is_alphanumeric() || "_-./?".contains(it);
    let length = quoted_length(text).or_else(|| text.find(|it| !is_name(it)))?;
    let (name, rest) = text.split_at(length);
    let rest = rest.trim_start();
    let rest = match (rest.strip_prefix("=>"), keyword) {
        (Some(rest), _) => rest,
        (None, Some(_)) => rest,
        (None, None) => rest.strip_prefix(':')?,
    };
    let rest = rest.trim_start();
    let (value, rest) = rest.split_at(item_length(rest, |it| it == '}' || is_separator(it))?);
    (!name.is_empty() && !value.is_empty())
        .then(|| (unquote(name).unwrap_or(name.into()), value, rest))
}

/// The content of `text` if all of it is quoted.
pub(crate) fn unquote(text: &str) -> Option<Cow<'_, str>> {
    let quoted = text.strip_prefix(['b', 'u']).unwrap_or(text);
    let length = quoted_length(quoted).filter(|length| *length == quoted.len())?;
    let content = &quoted[1..length - 1];
    Some(if content.contains('\\') {
        // Go and Ruby use double quotes, and escape only those bytes that are no characters.
        unescape(content, text.starts_with(['b', '"'])).into()
    } else {
        content.into()
    })
}

/// With `has_bytes`, `\xfc` is a byte that must differ from `ü`. Otherwise it is that character, as in Python's text.
fn unescape(mut text: &str, has_bytes: bool) -> String {
    let mut bytes = Vec::new();
    while let Some((before, escape)) = text.split_once('\\') {
        bytes.extend(before.bytes());
        text = push_escape(escape, &mut bytes).unwrap_or_else(|| {
            bytes.push(b'\\');
            escape
        });
    }
    bytes.extend(text.bytes());
    let mut unescaped = String::new();
    for chunk in bytes.utf8_chunks() {
        unescaped += chunk.valid();
        if has_bytes {
            unescaped.extend(chunk.invalid().escape_ascii().map(char::from));
        } else {
            unescaped.extend(chunk.invalid().iter().copied().map(char::from));
        }
    }
    unescaped
}

/// Decodes the escape that follows a backslash, and returns the text after it.
fn push_escape<'a>(escape: &'a str, bytes: &mut Vec<u8>) -> Option<&'a str> {
    let (letter, rest) = escape.split_at_checked(1)?;
    match letter {
        "n" => bytes.push(b'\n'),
        "r" => bytes.push(b'\r'),
        "t" => bytes.push(b'\t'),
        "\\" | "\"" | "'" | "/" | "#" => bytes.extend(letter.bytes()),
        "x" => {
            let (digits, rest) = rest.split_at_checked(2)?;
            bytes.push(u8::from_str_radix(digits, 16).ok()?);
            return Some(rest);
        }
        "u" => {
            let (character, rest) = split_utf16_escape(rest)?;
            bytes.extend(character.encode_utf8(&mut [0; 4]).bytes());
            return Some(rest);
        }
        _ => return None,
    }
    Some(rest)
}

/// Decodes the digits after `\u`, together with the second half of a surrogate pair.
fn split_utf16_escape(text: &str) -> Option<(char, &str)> {
    let unit = |text: &str| u16::from_str_radix(text.get(..4)?, 16).ok();
    let (first, rest) = (unit(text)?, &text[4..]);
    if let Some(character) = char::from_u32(first.into()) {
        return Some((character, rest));
    }
    let rest = rest.strip_prefix("\\u")?;
    let character = char::decode_utf16([first, unit(rest)?]).next()?.ok()?;
    Some((character, &rest[4..]))
}

/// Whether `word` is how some language prints the absence of a value.
pub(crate) fn is_nil(word: &str) -> bool {
    ["nil", "None", "null", "NULL", "<nil>", "undefined"].contains(&word)
}

/// Messages leave out longer words, in bytes.
const LONGEST_SHOWN_WORD: usize = 300;

/// The first words. A part of a word could be a part of a secret.
pub(crate) fn brief(text: &str) -> String {
    let mut words = text.split_whitespace();
    let shorten = |word| match str::len(word) {
        0..=LONGEST_SHOWN_WORD => word,
        _ => "…",
    };
    let first: Vec<_> = words.by_ref().take(10).map(shorten).collect();
    first.join(" ") + words.next().map_or("", |_| " …")
}
