//! The arguments and the output of the helper's mode `copy`.

// The program reads what the library writes, and the reverse.
#![allow(dead_code)]

use std::fmt;
use std::path::PathBuf;

/// One file or directory to copy.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Transfer {
    pub from: PathBuf,
    pub to: PathBuf,
    /// Paths below `from` that are left out.
    pub excluded: Vec<PathBuf>,
}

impl Transfer {
    /// An empty argument ends each transfer.
    pub fn to_arguments(&self) -> Vec<String> {
        let paths = [&self.from, &self.to].into_iter().chain(&self.excluded);
        paths
            .map(|it| it.to_string_lossy().into())
            .chain([String::new()])
            .collect()
    }

    pub fn from_arguments(arguments: &[String]) -> Vec<Self> {
        let parse = |group: &[String]| {
            let mut paths = group.iter().map(PathBuf::from);
            Some(Self {
                from: paths.next()?,
                to: paths.next()?,
                excluded: paths.collect(),
            })
        };
        arguments
            .split(String::is_empty)
            .filter_map(parse)
            .collect()
    }
}

/// One line of output. Sizes are in bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Report {
    /// The source of the transfer with this index is a socket, a pipe or a device.
    Special(usize),
    /// The transfer with this index has left out a socket or a device below its source.
    Skipped(usize),
    Progress {
        done: u64,
        total: u64,
    },
    /// Nothing was copied. `largest` is the index of a transfer.
    TooLarge {
        total: u64,
        free: u64,
        largest: usize,
    },
    Failed(String),
    Done,
}

impl Report {
    pub fn parse(line: &str) -> Self {
        let mut words = line.split(' ');
        match (
            words.next(),
            &Vec::from_iter(words.filter_map(|it| it.parse::<u64>().ok()))[..],
        ) {
            (Some("special"), &[index]) => Self::Special(index as usize),
            (Some("skipped"), &[index]) => Self::Skipped(index as usize),
            (Some("progress"), &[done, total]) => Self::Progress { done, total },
            (Some("too-large"), &[total, free, largest]) => Self::TooLarge {
                total,
                free,
                largest: largest as usize,
            },
            (Some("done"), []) => Self::Done,
            _ => Self::Failed(line.trim_start_matches("failed ").into()),
        }
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Special(index) => write!(f, "special {index}"),
            Self::Skipped(index) => write!(f, "skipped {index}"),
            Self::Progress { done, total } => write!(f, "progress {done} {total}"),
            Self::TooLarge {
                total,
                free,
                largest,
            } => write!(f, "too-large {total} {free} {largest}"),
            Self::Failed(reason) => write!(f, "failed {}", reason.replace('\n', " ")),
            Self::Done => f.write_str("done"),
        }
    }
}
