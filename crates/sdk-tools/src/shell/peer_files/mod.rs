//! The list of peers and the kitchen's block of the hosts file, on a machine with a POSIX system.

#[cfg(target_os = "linux")]
pub mod root;

use banquet_sdk::Shell;

use crate::shell::Commands;

const BEGIN: &str = "# BEGIN kitchen";
const END: &str = "# END kitchen";

fn ends_name(character: char) -> bool {
    character == '#' || character.is_whitespace() || character.is_control()
}

/// Whether a hosts file reads `name` as one name, and not as two, a comment or a new line.
pub fn is_one_name(name: &str) -> bool {
    !name.is_empty() && !name.contains(ends_name)
}

/// `name` with a hyphen for each character that [`is_one_name`] refuses.
pub fn to_one_name(name: &str) -> String {
    name.replace(ends_name, "-")
}

/// A script for root that writes `list`, which is one line of JSON, and replaces the block by
/// `entries`, which are whole lines of addresses and host names. A second run changes nothing. The
/// hosts file keeps its inode, because it may be mounted.
pub fn script(list: &str, entries: Option<&str>) -> String {
    let file = Shell::Posix.peers_file();
    let mut script = format!(
        "set -e\nmkdir -p \"$(dirname {file})\"\ncat > {file} <<'KITCHEN_END'\n{list}\nKITCHEN_END\n"
    );
    if let Some(entries) = entries {
        script += &format!(
            "test ! -e /etc/hosts || test -f /etc/hosts || {{ echo '/etc/hosts is no regular file' >&2; exit 1; }}\n\
             rest=$(sed '/^{BEGIN}$/,/^{END}$/d' /etc/hosts)\n\
             cat > /etc/hosts <<KITCHEN_END\n$rest\n{BEGIN}\n{entries}{END}\nKITCHEN_END\n"
        );
    }
    script
}

/// The text that [`script`] makes of the hosts file `hosts`.
pub fn replace_block(hosts: &str, entries: &str) -> String {
    let (mut text, mut is_inside) = (String::new(), false);
    for line in hosts.lines() {
        is_inside |= line == BEGIN;
        if !is_inside {
            text.extend([line, "\n"]);
        }
        is_inside &= line != END;
    }
    format!("{text}{BEGIN}\n{entries}{END}\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blanks_comments_and_line_ends_are_not_part_of_a_name() {
        for name in ["a b", "a\tb", "a#b", "a\nb", "a\0b"] {
            assert!(!is_one_name(name), "{name:?}");
            assert_eq!(to_one_name(name), "a-b");
        }
        assert!(is_one_name("c++_1.é") && !is_one_name(""));
    }

    #[test]
    fn a_new_block_replaces_the_old_one_and_keeps_other_lines() {
        let first = replace_block("127.0.0.1 localhost", "10.0.0.2 db\n");
        assert_eq!(
            replace_block(&(first + "10.9.9.9 mine\n"), "10.0.0.3 db\n"),
            "127.0.0.1 localhost\n10.9.9.9 mine\n# BEGIN kitchen\n10.0.0.3 db\n# END kitchen\n"
        );
    }
}
