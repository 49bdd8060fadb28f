//! Rust cannot ignore a test once it runs, so the build script examines the machine beforehand.

#[cfg_attr(not(test), expect(dead_code, reason = "the macro uses only the names"))]
mod basics;
#[cfg(test)]
mod missing;

use proc_macro::TokenStream;

const MISSING_BASICS: &str = env!("MISSING_BASICS");

/// `#[ignore_without("sandbox", "root")]` ignores a test of the first level if this machine lacks one of these
/// basic requirements. A test that needs any other tool has a plain `#[ignore = "needs TOOL"]`.
#[proc_macro_attribute]
pub fn ignore_without(needs: TokenStream, test: TokenStream) -> TokenStream {
    // Once `#[test]` has been expanded, an `ignore` has no effect.
    assert!(
        test.clone()
            .into_iter()
            .any(|token| is_test_attribute(&token.to_string())),
        "write `ignore_without` above `#[test]`"
    );
    let attribute = choose_attribute(&needs.to_string(), MISSING_BASICS);
    let mut tokens: TokenStream = attribute.parse().expect("an attribute");
    tokens.extend(test);
    tokens
}

fn is_test_attribute(token: &str) -> bool {
    let token = token.replace(' ', "");
    token == "[test]" || token.starts_with("[tokio::test")
}

/// Both arguments are lists with commas. The result is empty if the test can run.
fn choose_attribute(needs: &str, missing: &str) -> String {
    let mut unmet = Vec::new();
    for need in needs.split_terminator(',') {
        let need = need.trim().trim_matches('"');
        assert!(
            basics::NAMES.contains(&need),
            "{need} is not one of {}. Write `#[ignore = \"needs {need}\"]`.",
            basics::NAMES.join(", ")
        );
        if missing.split(',').any(|name| name == need) {
            unmet.push(need);
        }
    }
    if unmet.is_empty() {
        return String::new();
    }
    format!("#[ignore = \"needs {}\"]", unmet.join(", "))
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
    fn reason_names_only_the_unmet_requirements() {
        let needs = r#""sandbox", "root""#;
        assert_eq!(choose_attribute(needs, ""), "");
        assert_eq!(choose_attribute(needs, "user-sandbox"), "");
        assert_eq!(
            choose_attribute(needs, "root,bash"),
            r#"#[ignore = "needs root"]"#
        );
    }

    #[test]
    #[should_panic(expected = "docker is not one of sandbox")]
    fn other_tools_are_refused() {
        choose_attribute(r#""docker""#, "");
    }
}
