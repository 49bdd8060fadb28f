//! The logs of members and the collected files, as text inside of the page. So a report that is
//! merged or mailed still has them.

use std::path::{Path, PathBuf};

use banquet_core::record::MaskedCopy;
use banquet_core::verdict::{Ended, Subject};
use banquet_system::encoding::url_path;
use maud::{Markup, html};

use super::log::Gathered;
use super::markup::{Text, section};
use crate::report::formats::links::relative_path;
use crate::report::lines::text::count_of;
use crate::report::stored::outputs::Output;
use crate::report::stored::replay::{Replay, StoredFile};

/// The page has at most this many bytes of each text. If there are many, they share the total equally.
const MAX_BYTES_EACH: usize = 256 << 10;
const MAX_BYTES_TOTAL: usize = 8 << 20;
/// The files that are listed of one collected directory.
const MAX_LISTED: usize = 200;

enum Attachment<'a> {
    Log { member: &'a str, output: &'a Output },
    File(File),
}

struct File {
    /// The name in the directory of its run, or else the path.
    name: String,
    path: PathBuf,
    /// The directory of the run that has its masked copy.
    run: Option<PathBuf>,
}

/// None if the run has neither.
pub fn render(replay: &Replay, gathered: &Gathered) -> Option<Markup> {
    let mut attachments = Vec::new();
    for subject in &replay.verdict.subjects {
        attachments.extend(list_logs(subject, gathered));
        let files = subject.files.iter();
        let files = files.flat_map(|path| list_files(replay, path));
        attachments.extend(files.map(Attachment::File));
    }
    let limit = MAX_BYTES_EACH.min(MAX_BYTES_TOTAL.checked_div(attachments.len())?);
    let list = html! {
        div.attachments {
            @for attachment in &attachments {
                @match attachment {
                    Attachment::Log { member, output } => (member_log(member, output, limit)),
                    Attachment::File(file) => (file.render(replay, limit)),
                }
            }
        }
    };
    Some(section("files", "Logs and files", list))
}

/// After a pass, the full log is enough.
fn list_logs<'a>(subject: &Subject, gathered: &'a Gathered) -> Vec<Attachment<'a>> {
    if subject.result <= Ended::NotRun {
        return Vec::new();
    }
    let logs = gathered.members.get(&subject.name).into_iter().flatten();
    logs.map(|(member, output)| Attachment::Log { member, output })
        .collect()
}

/// The file at `path`, or the files of that directory.
fn list_files(replay: &Replay, path: &str) -> Vec<File> {
    let Some(stored) = replay.files.get(path) else {
        let name = MaskedCopy::name(path, &replay.verdict.run);
        return vec![File {
            name: name.unwrap_or_else(|| path.into()),
            path: path.into(),
            run: None,
        }];
    };
    let listing = read_copy(&stored.run, &stored.name).filter(|copy| copy.is_directory);
    let mut names: Vec<&str> = listing.iter().flat_map(|copy| copy.text.lines()).collect();
    // The directory itself stands for the files that are left out.
    if names.is_empty() || names.len() > MAX_LISTED {
        names.truncate(MAX_LISTED);
        names.push(&stored.name);
    }
    let to_file = |name: &str| {
        let file = StoredFile {
            run: stored.run.clone(),
            name: name.into(),
        };
        File {
            path: file.path(),
            name: file.name,
            run: Some(file.run),
        }
    };
    names.into_iter().map(to_file).collect()
}

fn read_copy(run: &Path, name: &str) -> Option<MaskedCopy> {
    MaskedCopy::read(run, name).ok().flatten()
}

fn member_log(member: &str, output: &Output, limit: usize) -> Markup {
    let (before, lines) = output.last(limit);
    let title = html! {
        "Log of " (Text(member)) " "
        small {
            @if before > 0 { "the last " (lines.len()) " of " }
            (count_of(before + lines.len(), "line"))
        }
    };
    folded_text(&title, &lines.join("\n"))
}

impl File {
    fn render(&self, replay: &Replay, limit: usize) -> Markup {
        let copy = self.run.as_ref().and_then(|run| read_copy(run, &self.name));
        let text = copy
            .as_ref()
            .filter(|copy| copy.is_text() && !copy.is_directory);
        let shown = text.map(|copy| keep_end(&copy.text, limit));
        let is_whole = text.is_some_and(|copy| copy.text.len() <= limit);
        let metadata = self.path.metadata().ok();
        let url = match &replay.file_url {
            Some(_) if self.path == Path::new(&self.name) => None,
            Some(url) => Some(format!("{url}{}", url_path(&self.name))),
            None if is_whole || metadata.is_none() => None,
            None => Some(url_path(&relative_path(
                &self.path.to_string_lossy(),
                &replay.link_base,
            ))),
        };
        let file_size = metadata.filter(std::fs::Metadata::is_file);
        let mut remarks = Vec::from_iter(file_size.map(|metadata| size(metadata.len())));
        remarks.extend(match &copy {
            Some(copy) if copy.is_directory => {
                let count = count_of(copy.text.lines().count(), "file");
                Some(format!("a directory with {count}"))
            }
            Some(copy) if !copy.is_text() => Some("not text".into()),
            Some(_) if !is_whole => Some(format!("only the last {} are shown", size(limit as u64))),
            None if url.is_none() => Some("not found beside the record".into()),
            _ => None,
        });
        let title = html! {
            @match url {
                Some(url) => a href=(Text(&url)) { (Text(&self.name)) },
                None => (Text(&self.name)),
            }
            " " small { (remarks.join(", ")) }
        };
        match shown {
            Some(text) => folded_text(&title, text),
            None => html! { p.file { (title) } },
        }
    }
}

fn folded_text(title: &Markup, text: &str) -> Markup {
    html! { details.file { summary { (title) } div.output { pre { (Text(text)) } } } }
}

/// The last `limit` bytes of `text`, from the start of a line if they have one.
fn keep_end(text: &str, limit: usize) -> &str {
    if text.len() <= limit {
        return text;
    }
    let end = &text[text.ceil_char_boundary(text.len() - limit)..];
    end.trim_end()
        .split_once('\n')
        .map_or(end, |(_, lines)| lines)
}

fn size(bytes: u64) -> String {
    const KIB: u64 = 1 << 10;
    const MIB: u64 = 1 << 20;
    match bytes {
        1 => "1 byte".into(),
        0..KIB => format!("{bytes} bytes"),
        KIB..MIB => format!("{} KiB", bytes / KIB),
        _ => format!("{:.1} MiB", bytes as f64 / MIB as f64),
    }
}
