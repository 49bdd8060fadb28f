//! Shortens texts where they enter the events, so that the terminal, the logs, the record and all
//! reports stay small. A text must be masked first: the masker would not recognise a part of a secret.

/// The limit of a message, a hint or a title, in bytes.
pub(super) const MESSAGE_BYTES: usize = 16 << 10;
/// The limit of a test's name, and of texts that come by the thousand, in bytes.
pub(super) const NAME_BYTES: usize = 1 << 10;
/// The limit of all texts of a list together, in bytes.
const LIST_BYTES: usize = 64 << 10;
/// Room for the note on what is left out.
const NOTE_BYTES: usize = 64;

/// Replaces the middle of a text of more than `limit` bytes with a note.
pub(super) fn shorten(text: &mut String, limit: usize) {
    if text.len() <= limit {
        return;
    }
    let half = (limit - NOTE_BYTES) / 2;
    let head = &text[..text.floor_char_boundary(half)];
    let tail = &text[text.ceil_char_boundary(text.len() - half)..];
    // Whole lines, or else whole words, unless that loses much.
    let breaks = ['\n', ' '];
    let end = breaks
        .iter()
        .find_map(|mark| head.rfind(*mark).filter(|end| *end > half / 2));
    let start = breaks
        .iter()
        .find_map(|mark| tail.find(*mark).filter(|start| *start < half / 2));
    let head = &text[..end.map_or(head.len(), |end| end + 1)];
    let tail = &tail[start.unwrap_or(0)..];
    let left_out = text.len() - head.len() - tail.len();
    *text = format!("{head}[… {left_out} bytes left out …]{tail}");
}

/// Keeps the first texts of a list that is too long, and counts the others.
pub(super) fn shorten_list(texts: &mut Vec<String>) {
    let mut bytes = 0;
    let first_over = texts.iter().position(|text| {
        bytes += text.len() + 1;
        bytes > LIST_BYTES
    });
    if let Some(kept) = first_over {
        let left_out = texts.len() - kept;
        texts.truncate(kept);
        texts.push(format!("[… {left_out} more left out …]"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shortened(text: &str, limit: usize) -> String {
        let mut text = text.to_owned();
        shorten(&mut text, limit);
        assert!(text.len() <= limit, "{}", text.len());
        text
    }

    #[test]
    fn first_and_last_lines_stay_whole() {
        let text = format!(
            "the exports differ\n{}2 failures",
            "an order\n".repeat(1000)
        );
        assert_eq!(
            shortened(&text, 128),
            "the exports differ\nan order\n[… 8972 bytes left out …]\nan order\nan order\n2 failures"
        );
    }

    #[test]
    fn single_line_stays_one_line_and_no_character_is_split() {
        let text = shortened(&"€".repeat(1000), 78);
        assert_eq!(text, "€€[… 2988 bytes left out …]€€");
    }

    #[test]
    fn text_at_the_limit_is_unchanged() {
        let text = "x".repeat(100);
        assert_eq!(shortened(&text, 100), text);
    }

    #[test]
    fn long_list_keeps_its_beginning() {
        let mut hints = vec!["x".repeat(1023); 100];
        shorten_list(&mut hints);
        assert_eq!(hints.len(), 65);
        assert_eq!(hints[64], "[… 36 more left out …]");
    }
}
