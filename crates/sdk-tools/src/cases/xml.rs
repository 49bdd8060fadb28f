//! The XML of test reports.

use banquet_sdk::{Error, Result};
use quick_xml::events::Event;
use roxmltree::Document;

/// The time for a report grows with its size times these two.
const MAX_DEPTH: usize = 100;
const MAX_ATTRIBUTES: usize = 1000;

/// Parses a report, which errors call `name`. Fails if it is not XML, or if it is nested more than
/// 100 deep or has more than 1,000 attributes in an element.
pub fn parse_xml<'a>(name: &str, text: &'a str) -> Result<Document<'a>> {
    check_limits(text).map_err(|error| error.while_doing(format!("read {name}")))?;
    Document::parse(text).map_err(|error| {
        let failed = Error::action(format!("read {name}: {error}"));
        let hint = match error {
            roxmltree::Error::NonXmlChar('\u{1b}', _) => {
                "XML cannot hold escape sequences. Turn off the colours of the test tool."
            }
            roxmltree::Error::DtdDetected => "Write the report without a `<!DOCTYPE>`.",
            _ => return failed,
        };
        failed.hint(hint)
    })
}

fn check_limits(text: &str) -> Result<()> {
    let mut reader = quick_xml::Reader::from_str(text);
    let mut depth = 0_usize;
    loop {
        let element = match reader.read_event() {
            Ok(Event::Start(element)) => {
                depth += 1;
                element
            }
            Ok(Event::Empty(element)) => element,
            Ok(Event::End(_)) => {
                depth = depth.saturating_sub(1);
                continue;
            }
            // The parser stops at the same mistake, and says where it is.
            Ok(Event::Eof) | Err(_) => return Ok(()),
            Ok(_) => continue,
        };
        if depth > MAX_DEPTH {
            return Err(Error::action(format!(
                "it is nested more than {MAX_DEPTH} deep, which is the limit"
            )));
        }
        let mut attributes = element.attributes();
        if attributes.with_checks(false).nth(MAX_ATTRIBUTES).is_some() {
            return Err(Error::action(format!(
                "an element has more than {MAX_ATTRIBUTES} attributes, which is the limit"
            )));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refuse(text: &str) -> Error {
        parse_xml("the report", text).unwrap_err()
    }

    #[test]
    fn depth_has_a_limit() {
        let nested = |depth| "<a>".repeat(depth) + &"</a>".repeat(depth);
        assert!(parse_xml("the report", &nested(MAX_DEPTH)).is_ok());
        assert_eq!(
            refuse(&nested(MAX_DEPTH + 1)).message,
            "read the report: it is nested more than 100 deep, which is the limit"
        );
    }

    #[test]
    fn attributes_have_a_limit() {
        let element = |count| {
            let attributes: Vec<_> = (0..count).map(|number| format!("a{number}=''")).collect();
            format!("<a {}/>", attributes.join(" "))
        };
        assert!(parse_xml("the report", &element(MAX_ATTRIBUTES)).is_ok());
        let message = refuse(&element(MAX_ATTRIBUTES + 1)).message;
        assert!(message.contains("more than 1000 attributes"), "{message}");
    }

    #[test]
    fn colours_and_document_types_have_their_own_hints() {
        assert!(refuse("<a>\u{1b}[31mred</a>").hints[0].contains("colours"));
        assert!(refuse("<!DOCTYPE a [<!ENTITY b 'c'>]><a/>").hints[0].contains("DOCTYPE"));
        assert!(refuse("<a>").hints.is_empty());
    }
}
