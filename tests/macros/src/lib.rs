//! Rust cannot ignore a test once it runs, so the build script examines the machine beforehand.

#[cfg_attr(not(test), expect(dead_code, reason = "the macro uses only the names"))]
mod basics;
#[cfg(test)]
mod missing;

use proc_macro::{Delimiter, Group, TokenStream, TokenTree};

const MISSING_BASICS: &str = env!("MISSING_BASICS");

/// The need of a test that takes more than about two seconds. Every machine has it.
const TIME: &str = "time";

/// Names what a test needs, as in `#[needs("docker", "root")]`.
///
/// A test with only basic needs is in the first level, unless this machine lacks one. Any other need makes it
/// an ignored test, which the suite of its module runs. A test that is run without one of its needs fails.
#[proc_macro_attribute]
pub fn needs(list: TokenStream, test: TokenStream) -> TokenStream {
    let list = list.to_string();
    let needs = parse_needs(&list);
    let mut tokens: Vec<TokenTree> = test.into_iter().collect();
    // Once `#[test]` has been expanded, an `ignore` has no effect.
    assert!(
        tokens.iter().any(is_test_attribute),
        "write `needs` above `#[test]`"
    );
    let Some(TokenTree::Group(body)) = tokens.pop() else {
        panic!("`needs` belongs to a function");
    };

    let mut statements = parse(&write_checks(&needs));
    statements.extend(body.stream());
    let mut checked_body = Group::new(Delimiter::Brace, statements);
    checked_body.set_span(body.span());
    tokens.push(checked_body.into());

    let mut expanded = parse(&choose_attribute(&needs, MISSING_BASICS));
    expanded.extend(tokens);
    expanded
}

fn parse(code: &str) -> TokenStream {
    code.parse().expect("valid Rust")
}

fn parse_needs(list: &str) -> Vec<&str> {
    let needs = list.split_terminator(',');
    needs.map(|need| need.trim().trim_matches('"')).collect()
}

fn is_test_attribute(token: &TokenTree) -> bool {
    let token = token.to_string().replace(' ', "");
    token == "[test]" || token.starts_with("[tokio::test")
}

fn write_checks(needs: &[&str]) -> String {
    let checked = needs.iter().filter(|need| **need != TIME);
    checked
        .map(|need| format!("::banquet_test_kit::require({need:?});"))
        .collect()
}

/// `missing` is a list with commas. The result is empty if the test is in the first level. `tests/run` reads
/// the needs of a suite from these reasons.
fn choose_attribute(needs: &[&str], missing: &str) -> String {
    let is_at_hand =
        |need: &&str| basics::NAMES.contains(need) && missing.split(',').all(|name| name != *need);
    if needs.iter().all(is_at_hand) {
        return String::new();
    }
    format!("#[ignore = \"needs {}\"]", needs.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `tests/run` runs it first, reads its output, and cleans the package if it fails.
    #[test]
    fn machine_is_unchanged_since_the_build() {
        let missing = missing::find().join(",");
        println!("missing: {missing}");
        assert_eq!(
            missing, MISSING_BASICS,
            "The wrong tests are ignored. Run `cargo clean -p banquet-test-macros`."
        );
    }

    #[test]
    fn machine_has_what_banquet_require_names() {
        for need in basics::NAMES {
            if missing::is_listed(need, "BANQUET_REQUIRE") {
                basics::check(need).expect(need);
            }
        }
    }

    #[test]
    fn basic_needs_ignore_a_test_only_if_one_is_missing() {
        let needs = parse_needs(r#""sandbox", "root","#);
        assert_eq!(choose_attribute(&needs, ""), "");
        assert_eq!(choose_attribute(&needs, "user-sandbox"), "");
        assert_eq!(
            choose_attribute(&needs, "root,bash"),
            r#"#[ignore = "needs sandbox, root"]"#
        );
    }

    #[test]
    fn other_needs_always_ignore_a_test() {
        assert_eq!(
            choose_attribute(&["docker", "root"], ""),
            r#"#[ignore = "needs docker, root"]"#
        );
        assert_eq!(choose_attribute(&[TIME], ""), r#"#[ignore = "needs time"]"#);
    }
}
