//! Text in generated Ruby.

/// `text` as a string literal in which nothing is interpolated.
pub fn quote(text: &str) -> String {
    let mut quoted = String::from("\"");
    for c in text.chars() {
        match c {
            '"' | '\\' | '#' => quoted.extend(['\\', c]),
            '\n' => quoted.push_str("\\n"),
            c if c.is_control() => quoted.push_str(&format!("\\u{{{:x}}}", u32::from(c))),
            c => quoted.push(c),
        }
    }
    quoted + "\""
}

/// Whether `text` can be the name of a method, or of a symbol without quotes.
pub fn is_word(text: &str) -> bool {
    let mut chars = text.chars();
    chars
        .next()
        .is_some_and(|c| c.is_ascii_alphabetic() || c == '_')
        && chars.all(|c| c.is_ascii_alphanumeric() || c == '_')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_never_code() {
        assert_eq!(
            quote("a\"; `id` #{x} #$y #@z \\ \n\u{1}"),
            r##""a\"; `id` \#{x} \#$y \#@z \\ \n\u{1}""##
        );
    }
}
