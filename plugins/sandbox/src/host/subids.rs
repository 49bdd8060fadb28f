//! Maps the subordinate ids of an ordinary user (`/etc/subuid`, `/etc/subgid`) into a keeper's
//! user namespace. Root is the user there, and the ids from 1 up are the subordinate ones.

use std::fs;
use std::ops::Range;
use std::process::Stdio;

use banquet_system::text;
use rustix::process::{getegid, geteuid};
use serde::{Deserialize, Serialize};
use tokio::process::Command;

/// The kernel reads a map of at most one page.
const MAX_RANGES: usize = 100;

/// Which users exist in the instances of an ordinary user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Users {
    /// Users and groups exist up to the id `highest`.
    Subordinate { highest: u64 },
    /// `reason` is a clause, and `advice` a sentence.
    OnlyRoot { reason: String, advice: String },
}

/// Maps the ids for the process `pid`, whose user namespace is new.
pub async fn map(pid: u32) -> Users {
    match try_map(pid).await {
        Ok(highest) => Users::Subordinate { highest },
        Err((reason, advice)) => Users::OnlyRoot { reason, advice },
    }
}

async fn try_map(pid: u32) -> Result<u64, (String, String)> {
    let (uid, gid) = (geteuid().as_raw(), getegid().as_raw());
    let tables = ["/etc/subuid", "/etc/subgid"].map(|path| {
        let table = fs::read(path).map(text::from_bytes).unwrap_or_default();
        (path, table)
    });
    let name = user_name().await;
    let owners = [name.unwrap_or_else(|| uid.to_string()), uid.to_string()];
    let find = |(path, table): &(&str, String), own: u32| {
        let found = ranges(table, &owners, own);
        if found.is_empty() {
            let reason = format!("{path} has no ids for the user {}", owners[0]);
            return Err((reason, advice_to_add_ids(&tables, &owners[0])));
        }
        Ok(found)
    };
    let (users, groups) = (find(&tables[0], uid)?, find(&tables[1], gid)?);
    // Groups come first: the keeper takes a map of several users for a sign that both are there.
    run_mapper("newgidmap", pid, gid, &groups).await?;
    run_mapper("newuidmap", pid, uid, &users).await?;
    let count = |ranges: &[Range<u64>]| ranges.iter().map(|it| it.end - it.start).sum::<u64>();
    Ok(count(&users).min(count(&groups)))
}

/// Asks `id`, because the account can come from a directory service.
async fn user_name() -> Option<String> {
    let mut command = Command::new("id");
    let output = command.arg("-un").kill_on_drop(true).output().await.ok()?;
    let name = String::from_utf8(output.stdout).ok()?;
    output.status.success().then(|| name.trim().to_owned())
}

/// The owner and the range of each valid line.
fn entries(table: &str) -> impl Iterator<Item = (&str, Range<u64>)> {
    table.lines().filter_map(|line| {
        let mut fields = line.trim().split(':');
        let owner = fields.next()?;
        let mut number = || fields.next()?.parse::<u32>().ok().map(u64::from);
        let (start, count) = (number()?, number()?);
        (count > 0 && start + count <= u32::MAX.into()).then_some((owner, start..start + count))
    })
}

/// The ranges of `owners`. The kernel refuses ranges that overlap each other or the id `own`.
fn ranges(table: &str, owners: &[String], own: u32) -> Vec<Range<u64>> {
    let mut found: Vec<Range<u64>> = Vec::new();
    for (owner, range) in entries(table) {
        let overlaps = |other: &Range<u64>| other.start < range.end && range.start < other.end;
        if owners.iter().any(|it| it == owner)
            && !range.contains(&own.into())
            && !found.iter().any(overlaps)
            && found.len() < MAX_RANGES
        {
            found.push(range);
        }
    }
    found
}

/// Suggests a range that no other user has.
fn advice_to_add_ids(tables: &[(&str, String)], user: &str) -> String {
    let taken = tables.iter().flat_map(|(_, table)| entries(table));
    let first = taken.map(|(_, it)| it.end).fold(100_000, u64::max);
    let range = format!("{first}-{}", first + 65_535);
    format!("Run `sudo usermod --add-subuids {range} --add-subgids {range} {user}`.")
}

async fn run_mapper(
    program: &str,
    pid: u32,
    own: u32,
    ranges: &[Range<u64>],
) -> Result<(), (String, String)> {
    let mut numbers = vec![pid.into(), 0, own.into(), 1];
    let mut inside = 1;
    for range in ranges {
        numbers.extend([inside, range.start, range.end - range.start]);
        inside += range.end - range.start;
    }
    let mut command = Command::new(program);
    command
        .args(numbers.iter().map(u64::to_string))
        .stdin(Stdio::null())
        .kill_on_drop(true);
    let output = command.output().await.map_err(|error| {
        let advice = "Install the package `uidmap` (Debian, Ubuntu) or `shadow-utils`.";
        (format!("{program} does not start: {error}"), advice.into())
    })?;
    if output.status.success() {
        return Ok(());
    }
    let message = String::from_utf8_lossy(&output.stderr);
    let message = message.lines().next().unwrap_or_default();
    Err((
        format!("{program} failed: {message}"),
        format!(
            "{program} needs its set-uid bit, a user with an account and its primary group, and \
             a session without `no_new_privs`."
        ),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    const TABLE: &str = "ann:100000:65536\nbob:165536:65536\n1000:100000:65536\n# note\n\
                         1000:300000:10\nann:900:200\nann:5:0\nann:x:1\nann:4294967290:10\n";

    #[test]
    fn ranges_are_found_by_name_and_number_without_overlaps() {
        let owners = ["ann".to_owned(), "1000".to_owned()];
        let expected = [100_000..165_536, 300_000..300_010];
        assert_eq!(ranges(TABLE, &owners, 1000), expected);
        assert!(ranges(TABLE, &["an".into()], 1000).is_empty());
    }

    #[test]
    fn suggested_range_is_free() {
        let advice = advice_to_add_ids(&[("", TABLE.into())], "eve");
        assert!(advice.contains("subgids 300010-365545 eve"), "{advice}");
    }
}
