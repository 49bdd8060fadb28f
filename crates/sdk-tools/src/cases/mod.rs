//! What test tools report, read into cases. TAP and JUnit, which many tools write, are read here;
//! a form of one tool's own is read by its plugin.

mod junit;
mod tap;

use std::collections::HashMap;
use std::path::Path;
use std::time::Duration;

pub use junit::junit;
pub use tap::tap;

use banquet_sdk::{CaseStatus, Error, ExitStatus, Result, TestCase};

use crate::text::{self, Encoding};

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
        Err(Error::action("read what the tests printed: it is too long"))
    } else {
        Ok(text)
    }
}

/// Removes the report of an earlier run, which says nothing about this one; there need be none.
pub fn forget(path: &Path) -> Result<()> {
    crate::files::remove_if_exists(path).map_err(|error| {
        Error::machine(format!("remove the old report {}: {error}", path.display()))
    })
}

/// The text of a report file. Invalid bytes are replaced, unless an XML declaration names Latin-1.
/// Fails if it is missing, unreadable or larger than 64 MiB.
pub fn read(path: &Path) -> Result<String> {
    let failed = |error: &dyn std::fmt::Display| {
        Error::action(format!("read the report {}: {error}", path.display()))
    };
    let bytes = crate::outside::file::read(path, LARGEST).map_err(|error| failed(&error))?;
    Ok(match text::decode(&bytes) {
        Ok(text) => text,
        Err(invalid) if invalid.encoding == Encoding::Utf8 && declares_latin1(&invalid.lossy) => {
            let (_, mark) = Encoding::detect(&bytes);
            bytes[mark..]
                .iter()
                .copied()
                .map(from_windows_1252)
                .collect()
        }
        Err(invalid) => invalid.lossy,
    })
}

fn declares_latin1(xml: &str) -> bool {
    let declaration = xml.trim_start().strip_prefix("<?xml");
    let declaration = declaration.and_then(|rest| rest.split_once("?>"));
    declaration.is_some_and(|(declaration, _)| {
        let declaration = declaration.to_ascii_lowercase().replace(['-', '_'], "");
        let names = ["iso88591", "latin1", "windows1252", "cp1252"];
        declaration
            .split(['"', '\''])
            .any(|value| names.contains(&value))
    })
}

/// Windows-1252 is Latin-1 with letters in place of the controls from 0x80 to 0x9F.
fn from_windows_1252(byte: u8) -> char {
    const LETTERS: &str = "€\u{81}‚ƒ„…†‡ˆ‰Š‹Œ\u{8D}Ž\u{8F}\u{90}‘’“”•–—˜™š›œ\u{9D}žŸ";
    let index = (0x80..0xA0)
        .contains(&byte)
        .then(|| usize::from(byte - 0x80));
    index
        .and_then(|index| LETTERS.chars().nth(index))
        .unwrap_or(char::from(byte))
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
            utf16(xml("UTF-16BE"), u16::to_be_bytes),
            latin1(xml("ISO-8859-1")),
            latin1(xml("Windows-1252")),
        ] {
            std::fs::write(&file, &bytes).unwrap();
            let cases = junit(&read(file.path()).unwrap()).unwrap();
            assert_eq!(cases, [TestCase::failed("café €", "a\nb")], "{bytes:?}");
        }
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
