//! The report of Pester, in the format of NUnit 2.5.

use banquet_sdk::{CaseStatus, Error, Result, TestCase};
use banquet_sdk_tools::cases::{parse_xml, seconds};
use roxmltree::Node;

pub fn cases(text: &str) -> Result<Vec<TestCase>> {
    let document = parse_xml("the report of Pester", text)?;
    if !document.root_element().has_tag_name("test-results") {
        return Err(Error::action(
            "read the report of Pester: it is not NUnit's XML",
        ));
    }
    Ok(document
        .descendants()
        .filter(|it| it.has_tag_name("test-case"))
        .map(case)
        .collect())
}

fn case(node: Node<'_, '_>) -> TestCase {
    let attribute = |name| node.attribute(name).unwrap_or_default();
    let status = match attribute("result") {
        "Success" => CaseStatus::Passed,
        "Ignored" | "Skipped" | "Inconclusive" => CaseStatus::Skipped,
        _ => CaseStatus::Failed,
    };
    let texts = node
        .descendants()
        .filter(Node::is_text)
        .filter_map(|it| it.text());
    let message = Vec::from_iter(texts.map(str::trim).filter(|it| !it.is_empty())).join("\n");
    // This is how Pester 4 and 5 report code around the tests that failed.
    let broken = attribute("description").starts_with("Error occurred in ")
        || message.starts_with("This test should run but it did not");
    TestCase {
        duration: attribute("time").parse().ok().and_then(seconds),
        message: Some(message).filter(|it| !it.is_empty()),
        broken: broken && status == CaseStatus::Failed,
        ..TestCase::new(attribute("name"), status)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_result_becomes_a_case() {
        let found = cases(
            r#"<test-results><test-suite><results>
            <test-case name="a.works" time="0.5" result="Success"/>
            <test-case name="a.fails" result="Failure">
              <failure><message>Expected 1</message><stack-trace>line 3</stack-trace></failure>
            </test-case>
            <test-case name="a.waits" result="Ignored"/>
            <test-case name="b" description="Error occurred in test script 'b'" result="Failure"/>
            <test-case name="has no result"/>
            </results></test-suite></test-results>"#,
        )
        .unwrap();
        use CaseStatus::{Failed, Passed, Skipped};
        let ends = Vec::from_iter(found.iter().map(|it| (it.status, it.broken)));
        assert_eq!(
            ends,
            [
                (Passed, false),
                (Failed, false),
                (Skipped, false),
                (Failed, true),
                (Failed, false)
            ]
        );
        assert_eq!(found[1].message.as_deref(), Some("Expected 1\nline 3"));
    }

    #[test]
    fn another_format_is_an_error() {
        assert!(cases("<testsuites/>").is_err());
    }
}
