//! Refuses scripts that are already on a member. The kitchen did not copy them, and so cannot clean
//! them.

use super::lexer::EXPANSION;
use super::sites::{self, Site, Usage};

/// Defines `kitchen_script PATH`. It prints the path, or one that cannot be opened if a shell would
/// misread the first line. It is one line, so that the user's lines keep their numbers.
pub const CHECK: &str = concat!(
    r#"kitchen_script() { LC_ALL=C; first=; [ ! -f "$1" ] || IFS= read -r first 2>/dev/null <"$1" || :; "#,
    r#"case $first in ?ELF*) ;; "#,
    r#"*"$(printf '\r')"|"$(printf '\357\273\277')"*|"$(printf '\377\376')"*|"$(printf '\376\377')"*) "#,
    r#"printf 'cannot run the script %s: it has CRLF line ends or a byte order mark\n' "$1" >&2; "#,
    r#"printf /dev/null/;; esac; printf %s "$1"; }; "#,
);

/// `line` with a check of each script that it runs, or `None` if it runs none.
pub fn with_checks(line: &str) -> Option<Vec<u8>> {
    sites::rewrite(line.as_bytes(), CHECK.as_bytes(), &mut |site| {
        is_checked(site).then(|| [b"\"$(kitchen_script ", site.written, b")\""].concat())
    })
}

fn is_checked(site: &Site<'_>) -> bool {
    let (path, name) = (&site.word.value, site.word.file_name());
    // Other words may expand to several.
    let is_one_word = !path.contains(['*', '?', '[', '{'])
        && (site.word.is_literal() || !name.contains(EXPANSION) || is_quoted_variable(site));
    is_one_word
        && match site.usage {
            Usage::Interpret | Usage::Source => true,
            Usage::Execute => {
                path.starts_with("./") || name.ends_with(".sh") || name.ends_with(".bash")
            }
            Usage::Bats | Usage::Load => false,
        }
}

fn is_quoted_variable(site: &Site<'_>) -> bool {
    matches!(site.written, [b'"', inner @ .., b'"'] if !inner.contains(&b'@'))
}
