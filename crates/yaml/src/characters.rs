//! Characters that text copied from a web page or a word processor has, and that look like a space
//! or like nothing.

/// Whether `character` looks like a space, and YAML reads it as text.
pub(crate) fn is_unusual_space(character: char) -> bool {
    !character.is_ascii() && character.is_whitespace()
}

/// Whether `character` has no width: joiners, marks of direction, the soft hyphen.
pub fn is_zero_width(character: char) -> bool {
    matches!(
        character,
        '\u{AD}'
            | '\u{61C}'
            | '\u{180E}'
            | '\u{200B}'..='\u{200F}'
            | '\u{202A}'..='\u{202E}'
            | '\u{2060}'..='\u{2069}'
            | '\u{FEFF}'
    )
}

pub fn is_invisible(character: char) -> bool {
    is_unusual_space(character) || is_zero_width(character)
}

/// Names an invisible character for a message: "a no-break space (U+00A0)".
pub fn describe(character: char) -> String {
    let name = match character {
        '\u{A0}' | '\u{2007}' | '\u{202F}' => "a no-break space",
        '\u{AD}' => "a soft hyphen",
        '\u{85}' | '\u{2028}' | '\u{2029}' => "a Unicode line break",
        '\u{200B}' => "a zero-width space",
        '\u{3000}' => "an ideographic space",
        '\u{FEFF}' => "a byte order mark",
        _ if is_zero_width(character) => "a zero-width character",
        _ => "a Unicode space",
    };
    format!("{name} (U+{:04X})", u32::from(character))
}

/// The sentence that says what to do about an invisible character.
pub fn remedy(character: char) -> &'static str {
    if is_zero_width(character) {
        "Delete the invisible character, or type this line again."
    } else {
        "It looks like a space, but YAML reads it as text. Replace it with a normal space."
    }
}
