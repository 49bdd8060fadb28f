//! `idempotent: {files: true}`: the files of a machine before and after a converge. The driver says
//! which paths were ever written, and the machine says what they hold now.

use std::collections::BTreeSet;
use std::path::Path;

use banquet_sdk::{Changes, Discard, Exec};
use banquet_sdk_tools::cases;
use banquet_sdk_tools::tool::Watch;

use crate::step::*;

/// What changes on every running machine.
const VOLATILE: [&str; 8] = [
    "/dev",
    "/proc",
    "/run",
    "/sys",
    "/tmp",
    "/var/cache",
    "/var/log",
    "/var/tmp",
];

/// Reads paths, and prints lines `FACT PATH`: type, mode and owner, and a hash of the content or of
/// the target of a link. Times are no facts. Files may vanish meanwhile, so errors count for nothing.
const DESCRIBE: &str = r#"for tool in find md5sum readlink stat xargs; do command -v $tool >/dev/null || exit 127; done
xargs -0 -r sh -c 'find "$@" ! -path "*/./*" ! -path "*/." -prune -print0 -o -print0' sh |
xargs -0 -r sh -c '
    stat -c "%f:%u:%g %n" "$@"
    find "$@" -prune -type f -exec md5sum {} +
    for path; do
        [ -L "$path" ] || continue
        sum=$(readlink "$path" | md5sum)
        printf "%s %s\n" "${sum%% *}" "$path"
    done' sh
exit 0"#;

/// So many changes are named.
const SHOWN: usize = 20;

/// The facts of each path that was written; one that was removed has none.
#[derive(Debug, Default)]
pub(crate) struct Files(pub FileFacts);

impl Files {
    /// The files of the machine as they are now. `None` unless its step compares them.
    pub async fn of(machine: &Machine<'_>) -> Result<Option<Self>, Failure> {
        let Some(except) = &machine.work.files_except else {
            return Ok(None);
        };
        let except: Vec<&str> = except.iter().map(String::as_str).chain(VOLATILE).collect();
        let counts = |path: &String| !except.iter().any(|it| Path::new(path).starts_with(it));
        let state = machine.member.state();
        let cx = machine.plugin_context(Kind::Driver, &state).await?;
        let mut paths = machine.driver()?.diff(&cx, &state).await?;
        paths.retain(|path| path.starts_with('/') && counts(path));
        let connection = machine.connect_with(&state).await?;
        let printed: Watch<'_, String> = Watch::new(&Discard, cases::keep);
        let status = connection.exec(&describe(&paths), &printed).await?;
        status
            .into_result("read the files of the machine")
            .map_err(|it| it.hint("This needs root, find, md5sum, readlink, stat and xargs."))?;
        let mut files = Self::read(paths, &cases::kept(printed.seen())?);
        // A directory is listed as soon as something in it is written.
        let is_above = |path: &String| except.iter().any(|it| Path::new(it).starts_with(path));
        files.0.retain(|path, _| counts(path) && !is_above(path));
        Ok(Some(files))
    }

    fn read(paths: Vec<String>, described: &str) -> Self {
        let mut files = Self(
            paths
                .into_iter()
                .map(|path| (path, BTreeSet::new()))
                .collect(),
        );
        for (fact, path) in described.lines().filter_map(|line| line.split_once(' ')) {
            let path = path.trim_start().replace("/./", "/");
            files.0.entry(path).or_default().insert(fact.into());
        }
        files
    }

    /// The paths that are not as they were `before`.
    pub fn since(&self, before: &Self) -> Changes {
        let paths: BTreeSet<&String> = self.0.keys().chain(before.0.keys()).collect();
        let differing = paths
            .into_iter()
            .filter(|path| self.0.get(*path) != before.0.get(*path));
        let mut changed: Vec<String> = differing
            .map(|path| match self.0.get(path) {
                Some(facts) if !facts.is_empty() => path.clone(),
                _ => format!("{path} (removed)"),
            })
            .collect();
        if changed.len() > SHOWN {
            let more = changed.split_off(SHOWN).len();
            changed.push(format!("and {more} more"));
        }
        if changed.is_empty() {
            Changes::Unchanged
        } else {
            Changes::Changed(changed)
        }
    }
}

/// The command that describes `paths`. It walks a directory that is written as `DIRECTORY/.`.
fn describe(paths: &[String]) -> Exec {
    let list = paths.iter().map(|path| match path.strip_suffix('/') {
        // A mount may be a single file.
        Some(mount) => format!("{mount}\0{mount}/.\0"),
        None => format!("{path}\0"),
    });
    let mut exec =
        Exec::new(format!("{{ {DESCRIBE}; }} 2>/dev/null")).stdin(list.collect::<String>());
    exec.user = Some("root".into());
    exec
}
