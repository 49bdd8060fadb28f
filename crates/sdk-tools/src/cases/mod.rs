//! What test tools report, read into cases. TAP and JUnit, which many tools write, are read here;
//! a form of one tool's own is read by its plugin.

mod junit;
mod tap;
mod xml;

use std::collections::HashMap;
use std::path::Path;
use std::time::Duration;

pub use junit::junit;
pub use tap::tap;
pub use xml::parse_xml;

use banquet_sdk::{CaseStatus, Error, ExitStatus, Result, TestCase};
use encoding_rs::{Encoding, UTF_8};
use quick_xml::events::Event;

/// A larger report is not read, in bytes.
const LARGEST: u64 = 64 << 20;

/// The cases with every name once: a further case of the same name gets a number.
pub fn distinct(mut cases: Vec<TestCase>) -> Vec<TestCase> {
    let mut seen: HashMap<String, usize> = HashMap::new();
    for case in &mut cases {
        let count = seen.entry(case.name.clone()).or_default();
        *count += 1;
        if *count > 1 {
            let mut name = format!("{} ({count})", case.name);
            while seen.contains_key(&name) {
                name.push('\'');
            }
            seen.insert(name.clone(), 1);
            case.name = name;
        }
    }
    cases
}

/// The cases of a tool that has ended with `status`: one more has failed where the tool says that
/// something did and no case reports it.
pub fn with_exit(mut cases: Vec<TestCase>, tool: &str, status: ExitStatus) -> Vec<TestCase> {
    let reported = cases.iter().any(|case| case.status == CaseStatus::Failed);
    if !status.success() && !reported {
        let message = format!("exit code {}, and no test that failed", status.0);
        cases.push(TestCase::broken(tool, message));
    }
    distinct(cases)
}

/// Keeps a line of what a tool prints, up to one more than [`kept`] takes.
pub fn keep(text: &mut String, line: &str) {
    if text.len() as u64 <= LARGEST {
        text.push_str(line);
        text.push('\n');
    }
}

/// What was kept. Fails where it is more than 64 MiB.
pub fn kept(text: String) -> Result<String> {
    if text.len() as u64 > LARGEST {
        Err(Error::action(format!(
            "read what the tests printed: it has more than {} MiB, which is the limit",
            LARGEST >> 20
        )))
    } else {
        Ok(text)
    }
}

/// Removes the report of an earlier run, which says nothing about this one; there need be none.
pub fn forget(path: &Path) -> Result<()> {
    banquet_system::files::remove_if_exists(path).map_err(|error| {
        Error::machine(format!("remove the old report {}: {error}", path.display()))
    })
}

/// The text of a report file, in the encoding of its byte order mark or else of its XML declaration.
/// Invalid bytes are replaced. Fails if it is missing, unreadable or larger than 64 MiB.
pub fn read(path: &Path) -> Result<String> {
    let failed = |error: &dyn std::fmt::Display| {
        Error::action(format!("read the report {}: {error}", path.display()))
    };
    let bytes =
        banquet_system::outside::file::read(path, LARGEST).map_err(|error| failed(&error))?;
    // Some tools write UTF-8 whatever they declare. Read as declared, a secret would not be recognised.
    let declared = declared_encoding(&bytes).filter(|_| str::from_utf8(&bytes).is_err());
    let (text, ..) = declared.unwrap_or(UTF_8).decode(&bytes);
    if text.contains('\0') {
        return Err(failed(
            &"it has NUL bytes and may be UTF-16 without a byte order mark; write it as UTF-8",
        ));
    }
    Ok(text.replace("\r\n", "\n"))
}

fn declared_encoding(xml: &[u8]) -> Option<&'static Encoding> {
    let mut reader = quick_xml::Reader::from_reader(xml.trim_ascii_start());
    let Event::Decl(declaration) = reader.read_event().ok()? else {
        return None;
    };
    let encoding = Encoding::for_label(&declaration.encoding()?.ok()?)?;
    // .NET declares UTF-16 in files that it saves as UTF-8.
    Some(encoding.output_encoding())
}

/// A time in seconds as reports have it; none where it is no time.
pub fn seconds(value: f64) -> Option<Duration> {
    Duration::try_from_secs_f64(value).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeated_name_gets_a_number() {
        let cases =
            ["a", "b", "a", "a (2)", "a"].map(|name| TestCase::new(name, CaseStatus::Passed));
        let names: Vec<String> = distinct(cases.into())
            .into_iter()
            .map(|case| case.name)
            .collect();
        assert_eq!(names, ["a", "b", "a (2)", "a (2) (2)", "a (3)"]);
    }

    #[test]
    fn an_exit_code_that_no_case_explains_is_a_failure() {
        let passed = || vec![TestCase::new("a", CaseStatus::Passed)];
        assert_eq!(with_exit(passed(), "bats", ExitStatus(0)), passed());
        let cases = with_exit(passed(), "bats", ExitStatus(2));
        assert_eq!(
            cases[1],
            TestCase::broken("bats", "exit code 2, and no test that failed")
        );
        let failed = vec![TestCase::failed("a", "x")];
        assert_eq!(with_exit(failed.clone(), "bats", ExitStatus(1)), failed);
    }

    #[test]
    fn junit_is_read_in_every_encoding() {
        let xml = |encoding: &str| {
            format!(
                "<?xml version='1.0' encoding='{encoding}'?>\r\n<testsuite>\
                 <testcase name='café €'><failure>a\r\nb</failure></testcase></testsuite>\r\n"
            )
        };
        let utf16 = |text: String, to_bytes: fn(u16) -> [u8; 2]| -> Vec<u8> {
            text.encode_utf16().flat_map(to_bytes).collect()
        };
        let latin1 = |text: String| -> Vec<u8> {
            let to_byte = |it: char| u8::try_from(it).unwrap_or(0x80);
            text.chars().map(to_byte).collect()
        };
        let file = tempfile::NamedTempFile::new().unwrap();
        for bytes in [
            format!("\u{FEFF}{}", xml("UTF-8")).into_bytes(),
            format!("\n{}", xml("utf-16")).into_bytes(),
            utf16(format!("\u{FEFF}{}", xml("utf-16")), u16::to_le_bytes),
            utf16(format!("\u{FEFF}{}", xml("utf-8")), u16::to_le_bytes),
            utf16(format!("\u{FEFF}{}", xml("UTF-16BE")), u16::to_be_bytes),
            xml("ISO-8859-1").into_bytes(),
            latin1(xml("ISO-8859-1")),
            latin1(xml("Windows-1252")),
        ] {
            std::fs::write(&file, &bytes).unwrap();
            let cases = junit(&read(file.path()).unwrap()).unwrap();
            assert_eq!(cases, [TestCase::failed("café €", "a\nb")], "{bytes:?}");
        }
        std::fs::write(&file, utf16(xml("UTF-16"), u16::to_le_bytes)).unwrap();
        assert!(read(file.path()).unwrap_err().message.contains("UTF-16"));
    }

    #[test]
    fn a_report_that_is_missing_is_named() {
        let error = read(Path::new("/no/such/report.xml")).unwrap_err();
        assert!(
            error
                .message
                .starts_with("read the report /no/such/report.xml: ")
        );
    }
}
