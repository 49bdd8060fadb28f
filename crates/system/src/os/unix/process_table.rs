//! Finds processes: in `/proc` on Linux, and with `ps` elsewhere.

use std::collections::HashMap;
use std::ffi::OsStr;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::process::{Command, Stdio};

use crate::os::IS_LINUX;
use crate::procfs;

#[derive(Clone, Copy, Debug)]
pub enum Source {
    Proc,
    Ps,
}

/// The source for this system.
pub const SOURCE: Source = if IS_LINUX { Source::Proc } else { Source::Ps };

impl Source {
    /// All living processes below `id`, in any group or session.
    pub fn descendants(self, id: u32) -> io::Result<Vec<u32>> {
        let mut children = HashMap::<u32, Vec<u32>>::new();
        for (id, parent) in self.parents()? {
            children.entry(parent).or_default().push(id);
        }
        let mut family = vec![id];
        let mut next = 0;
        while let Some(parent) = family.get(next) {
            family.extend(children.remove(parent).unwrap_or_default());
            next += 1;
        }
        Ok(family.split_off(1))
    }

    fn parents(self) -> io::Result<Vec<(u32, u32)>> {
        Ok(match self {
            Self::Proc => procfs::process_ids()
                .filter_map(|id| Some((id, procfs::stat_of(id)?.parent)))
                .collect(),
            Self::Ps => ps("ax", "ppid=")?
                .into_iter()
                .filter_map(|(id, parent)| Some((id, parent.trim().parse().ok()?)))
                .collect(),
        })
    }

    /// The processes that have `argument`, and whose environment has `variable` (`NAME=VALUE`).
    pub fn find(self, argument: &str, variable: &OsStr) -> io::Result<Vec<u32>> {
        Ok(match self {
            Self::Proc => {
                let has = |id: &u32, file: &str, wanted: &[u8]| {
                    let bytes = std::fs::read(format!("/proc/{id}/{file}")).unwrap_or_default();
                    bytes.split(|byte| *byte == 0).any(|it| it == wanted)
                };
                procfs::process_ids()
                    .filter(|id| has(id, "environ", variable.as_bytes()))
                    .filter(|id| has(id, "cmdline", argument.as_bytes()))
                    .collect()
            }
            // With `e`, the environment follows the arguments.
            Self::Ps => {
                let words =
                    [argument.into(), variable.to_string_lossy()].map(|it| format!(" {it} "));
                let rows = ps("axeww", "command=")?.into_iter();
                rows.filter(|(_, line)| words.iter().all(|word| line.contains(word)))
                    .map(|(id, _)| id)
                    .collect()
            }
        })
    }
}

/// Each process id with the text of `column`, which is followed by a blank.
fn ps(options: &str, column: &str) -> io::Result<Vec<(u32, String)>> {
    let output = Command::new("/bin/ps")
        .args([options, "-o", "pid=", "-o", column])
        // Otherwise, letters outside of ASCII are escaped.
        .env("LC_ALL", if IS_LINUX { "C.UTF-8" } else { "en_US.UTF-8" })
        .stdin(Stdio::null())
        .output()?;
    if !output.status.success() {
        let reason = String::from_utf8_lossy(&output.stderr);
        return Err(io::Error::other(format!("`ps` failed: {}", reason.trim())));
    }
    let text = String::from_utf8_lossy(&output.stdout);
    let rows = text.lines().filter_map(|line| {
        let (id, rest) = line.trim_start().split_once(' ')?;
        Some((id.parse().ok()?, format!("{rest} ")))
    });
    Ok(rows.collect())
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader};

    use super::*;

    #[banquet_test_kit::needs("ps")]
    #[test]
    fn both_sources_find_descendants_and_marked_processes() {
        let value = format!("/my tests/ü {}", std::process::id());
        let mut shell = Command::new("sh")
            .args(["-c", "sh -c 'echo $$; read line'; :", "--wanted"])
            .env("BANQUET_MARK", &value)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut lines = BufReader::new(shell.stdout.take().unwrap()).lines();
        let child: u32 = lines.next().unwrap().unwrap().parse().unwrap();
        for source in [SOURCE, Source::Ps] {
            assert_eq!(source.descendants(shell.id()).unwrap(), [child]);
            let find = |value: &str| {
                let variable = format!("BANQUET_MARK={value}");
                source.find("--wanted", variable.as_ref()).unwrap()
            };
            assert_eq!(find(&value), [shell.id()], "{source:?}");
            assert_eq!(find(&value[..value.len() - 1]), [0; 0], "{source:?}");
        }
        shell.wait().unwrap();
    }
}
