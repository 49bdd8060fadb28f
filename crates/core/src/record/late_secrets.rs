//! Masks the files of a finished run again. A line can be written before the run learns of the secret in
//! it, such as a password that Terraform prints, and only later names as a sensitive output.

use std::fs;
use std::io::{self, BufRead, BufReader, BufWriter, Write};
use std::path::Path;

use banquet_system::files::if_exists;
use banquet_system::{Secrets, private};
use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::Value;

use super::{EVENTS, VERDICT, collected, parts};
use crate::timeline;

/// The keys of events, verdicts and structured logs that have free text. The others have names and fixed
/// words, which readers rely on, even if one of them is also a password.
const TEXT_KEYS: [&str; 17] = [
    "case", "comment", "error", "files", "follows", "help", "hints", "message", "name", "partly",
    "path", "question", "reason", "remedy", "text", "title", "what",
];

/// Returns a line without its secrets, or `None` if it has none.
type MaskLine<'a> = &'a dyn Fn(&str) -> Option<String>;

/// Masks all files in the `directory` of a run. Nothing may be written to them afterwards.
pub fn mask_run(directory: &Path, secrets: &Secrets) -> io::Result<()> {
    let mask_event = |line: &str| mask_json(line, secrets, mask_texts);
    rewrite_with_parts(&directory.join(EVENTS), &mask_event)?;
    rewrite(&directory.join(timeline::FILE_NAME), &|line| {
        mask_json(line, secrets, timeline::mask_entry)
    })?;
    let verdict = directory.join(VERDICT);
    if let Some(masked) =
        if_exists(fs::read_to_string(&verdict))?.and_then(|json| mask_event(&json))
    {
        private::replace(&verdict, masked.as_bytes())?;
    }
    collected::mask_again(&directory.join("files"), secrets)?;
    collected::mask_again(&directory.join("masked"), secrets)
}

/// Masks a file of `.kitchen/logs`, with its parts.
pub fn mask_log(path: &Path, secrets: &Secrets) -> io::Result<()> {
    if path
        .extension()
        .is_some_and(|extension| extension == "ndjson")
    {
        return rewrite_with_parts(path, &|line| mask_json(line, secrets, mask_texts));
    }
    rewrite_with_parts(path, &|line| {
        let masked = secrets.mask(line);
        (masked != line).then(|| masked.into_owned())
    })
}

fn mask_texts(value: &mut Value, secrets: &Secrets) {
    match value {
        Value::Object(fields) => {
            for (key, field) in fields {
                let is_text = field.is_string() || field[0].is_string();
                if is_text && TEXT_KEYS.contains(&key.as_str()) {
                    secrets.mask_value(field);
                } else {
                    mask_texts(field, secrets);
                }
            }
        }
        Value::Array(items) => items.iter_mut().for_each(|item| mask_texts(item, secrets)),
        _ => {}
    }
}

fn mask_json(line: &str, secrets: &Secrets, mask: fn(&mut Value, &Secrets)) -> Option<String> {
    // An escape can hide a secret from the search.
    if !line.contains('\\') && secrets.mask(line) == line {
        return None;
    }
    let original: Value = line.parse().ok()?;
    let mut masked = original.clone();
    mask(&mut masked, secrets);
    if masked == original {
        return None;
    }
    // A reader knows by its length that a part of a record is full, so a line must not get shorter.
    let json = masked.to_string();
    let padding = " ".repeat(line.trim_end().len().saturating_sub(json.len()));
    Some(format!("{json}{padding}\n"))
}

fn rewrite_with_parts(path: &Path, mask: MaskLine<'_>) -> io::Result<()> {
    for part in parts::of(path) {
        rewrite(&part.path, mask)?;
    }
    rewrite(path, mask)
}

/// Replaces the file if it has a secret. A reader that has it open goes on with the old one.
fn rewrite(path: &Path, mask: MaskLine<'_>) -> io::Result<()> {
    if if_exists(copy_lines(path, &mut io::sink(), mask))? != Some(true) {
        return Ok(());
    }
    let new = parts::with(path, ".new");
    let mut file = BufWriter::new(private::create(&new)?);
    if path.extension().is_some_and(|extension| extension == "gz") {
        let mut packed = GzEncoder::new(&mut file, Compression::fast());
        copy_lines(path, &mut packed, mask)?;
        packed.finish()?;
    } else {
        copy_lines(path, &mut file, mask)?;
    }
    file.flush()?;
    fs::rename(new, path)
}

/// Returns whether a line has changed.
fn copy_lines(path: &Path, output: &mut dyn Write, mask: MaskLine<'_>) -> io::Result<bool> {
    let mut input = BufReader::new(parts::open(path)?);
    let mut has_changed = false;
    let mut line = Vec::new();
    while input.read_until(b'\n', &mut line)? > 0 {
        let masked = mask(&String::from_utf8_lossy(&line));
        has_changed |= masked.is_some();
        output.write_all(masked.as_ref().map_or(&line[..], String::as_bytes))?;
        line.clear();
    }
    Ok(has_changed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_of_all_parts_are_masked_and_fixed_words_stay() {
        let run = tempfile::tempdir().unwrap();
        let events = run.path().join(EVENTS);
        let line = "{\"event\":\"printed\",\"text\":\"printed twice\"}\n";
        fs::write(&events, line).unwrap();
        fs::write(parts::path_of(&events, 1), line).unwrap();
        let (packed, _) = parts::compress(&parts::path_of(&events, 1)).unwrap();
        mask_run(run.path(), &Secrets::new(["printed".into()])).unwrap();
        for path in [events, packed] {
            let text = io::read_to_string(parts::open(&path).unwrap()).unwrap();
            assert_eq!(text, "{\"event\":\"printed\",\"text\":\"****** twice\"} \n");
        }
    }
}
