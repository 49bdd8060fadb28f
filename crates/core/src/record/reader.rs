//! Reads a record as far as it goes, whatever it was cut off by and whoever wrote it.

use std::io::{self, BufRead, BufReader, Read};
use std::path::{Path, PathBuf};

use serde::Deserialize;

use super::legacy::{self, Translator};
use super::parts::{self, Joined};
use super::printed::{MARK, Printed};
use super::provenance::Provenance;
use super::{Header, VERSION};
use crate::event::{Event, EventKind};
use crate::state::{Format, NewerFormat};

/// Bytes that are read to find the header and the first event, which names every subject.
const FIRST_LINES_LIMIT: u64 = 16 << 20;

/// What was found beside events.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Ending {
    /// The first line.
    pub header: Option<Header>,
    /// Whether the run's end was recorded.
    pub finished: bool,
    /// Lines of JSON that are no event that this version can read; they were passed over.
    pub unknown: usize,
    /// Lines that are no JSON: the last one of a record that was cut off, or damage.
    pub broken: usize,
}

impl Ending {
    /// The number of lines that could not be read, except one at which the record may be cut off.
    pub fn unreadable_lines(&self) -> usize {
        self.unknown + self.broken.saturating_sub(usize::from(!self.finished))
    }

    /// Whether a newer version wrote it in a form that is read only as far as it is understood.
    pub fn newer(&self) -> bool {
        self.header.as_ref().is_some_and(|it| it.record > VERSION)
    }
}

/// Either of what a line that is no event may be.
#[derive(Deserialize)]
#[serde(untagged)]
enum Other {
    Header(Box<Header>),
    Unknown(serde::de::IgnoredAny),
}

/// The files of the record at `path`, in order: the first one, which may be compressed since, and the
/// parts behind it.
pub(super) fn files(path: &Path) -> Vec<PathBuf> {
    let mut files = vec![first(path)];
    files.extend(parts::of(path).into_iter().map(|part| part.path));
    files
}

/// The first file of the record at `path`.
pub(super) fn first(path: &Path) -> PathBuf {
    let packed = path.with_extension("ndjson.gz");
    if !path.exists() && packed.exists() {
        packed
    } else {
        path.to_path_buf()
    }
}

/// The first `count` lines of the record at `path`, or fewer if it is shorter or cannot be read.
pub(super) fn first_lines(path: &Path, count: usize) -> Vec<String> {
    let file = parts::open(&first(path)).unwrap_or_else(|_| Box::new(io::empty()));
    let lines = BufReader::new(file.take(FIRST_LINES_LIMIT)).lines();
    lines.take(count).map_while(Result::ok).collect()
}

impl Provenance {
    /// That of the record at `path`. Records of earlier releases have none.
    pub fn read(path: &Path) -> Option<Self> {
        #[derive(Deserialize)]
        struct FirstLine {
            tested: Provenance,
        }
        let line = first_lines(path, 1).pop()?;
        Some(serde_json::from_str::<FirstLine>(&line).ok()?.tested)
    }
}

/// Fails if the header of the record at `path` names a newer format.
pub fn check_format(path: &Path) -> Result<(), NewerFormat> {
    let header = first_lines(path, 1).pop().unwrap_or_default();
    Format::RECORD.check_json(header.as_bytes())
}

/// Whether release 20f5c1f wrote the record at `path`.
pub(super) fn is_legacy(path: &Path) -> bool {
    let lines = first_lines(path, 2);
    lines.iter().any(|line| legacy::is_first_event(line))
}

/// Hands every event of the record at `path` to `take`, in order. Lines of output that came at once
/// are one event, whose text has them all. Events of earlier releases are translated. Lines that
/// cannot be read are only counted: look at the [`Ending`] before you trust the events.
pub fn read(path: &Path, mut take: impl FnMut(Event)) -> io::Result<Ending> {
    let mut translator = is_legacy(path).then(Translator::default);
    if let Some(translator) = &mut translator {
        for_each_line(path, |line| {
            if !is_marked_as_output(line) {
                translator.survey(line);
            }
        })?;
    }
    let mut ending = Ending::default();
    for_each_line(path, |line| {
        let event = match (printed(line), &mut translator) {
            (Some(printed), _) => Some(printed.event()),
            (None, Some(translator)) => translator.translate(line),
            (None, None) => serde_json::from_str::<Event>(line).ok(),
        };
        match event {
            Some(mut event) => {
                legacy::add_missing_words(&mut event.kind);
                ending.finished |= matches!(event.kind, EventKind::RunFinished { .. });
                take(event);
            }
            None => match serde_json::from_str(line) {
                Ok(Other::Header(header)) => ending.header = Some(*header),
                Ok(Other::Unknown(_)) => ending.unknown += 1,
                Err(_) => ending.broken += 1,
            },
        }
    })?;
    Ok(ending)
}

/// Calls `take` with each line that is not empty.
fn for_each_line(path: &Path, mut take: impl FnMut(&str)) -> io::Result<()> {
    let joined = Joined::of(files(path));
    let mut file = BufReader::with_capacity(256 << 10, joined);
    let mut line = Vec::new();
    loop {
        line.clear();
        if file.read_until(b'\n', &mut line)? == 0 {
            return Ok(());
        }
        // The strict check is many times faster.
        let text =
            str::from_utf8(&line).map_or_else(|_| String::from_utf8_lossy(&line), Into::into);
        let text = text.trim_end_matches(['\n', '\r', '\0']);
        if !text.is_empty() {
            take(text);
        }
    }
}

/// The line as output, if it is.
fn printed(text: &str) -> Option<Printed<'_>> {
    is_marked_as_output(text)
        .then(|| serde_json::from_str(text).ok())
        .flatten()
}

fn is_marked_as_output(text: &str) -> bool {
    let beginning = text.as_bytes().get(..80).unwrap_or(text.as_bytes());
    let mut parts = beginning.windows(MARK.len());
    parts.any(|part| part == MARK.as_bytes())
}
