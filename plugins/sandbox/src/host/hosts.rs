//! Names of the peers in an instance's `/etc/hosts`: a marked block that is replaced as a whole.

use std::fs::File;
use std::io::Write;
use std::net::Ipv4Addr;
use std::os::fd::OwnedFd;

use banquet_sdk::{Error, Peers, Result};
use banquet_sdk_tools::shell::peer_files::is_one_name;
use banquet_system::outside::file::{read_from, regular};
use rustix::fs::{AtFlags, CWD, Mode, OFlags, ResolveFlags, openat, openat2, renameat, unlinkat};

use crate::wire::Process;

const BEGIN: &str = "# kitchen peers: begin";
const END: &str = "# kitchen peers: end";
const FRESH: &str = ".hosts.kitchen";
/// Largest file, in bytes; lists against advertisements have some MiB.
const LARGEST: u64 = 16 << 20;

/// Writes the block into the `/etc/hosts` of the instance whose first process is `init`. `own` has
/// the instance's host name and address.
pub fn write(init: Process, peers: &Peers, own: Option<(String, Ipv4Addr)>) -> Result<()> {
    let failed = |error: std::io::Error| Error::machine(format!("write /etc/hosts: {error}"));
    let etc = open_etc(init).map_err(|error| failed(error.into()))?;
    // It may have been made a fifo, to make this wait for a writer.
    let flags = OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::NOCTTY | OFlags::CLOEXEC;
    let file = openat(&etc, "hosts", flags, Mode::empty());
    // What is missing, or no regular file, is made anew.
    let text = match file.map(File::from).map(regular) {
        Ok(Ok(file)) => {
            banquet_system::text::from_bytes(read_from(&file, LARGEST).map_err(failed)?)
        }
        _ => String::new(),
    };
    let updated = own.map(|(name, address)| with_own_address(&text, &name, address));
    let wanted = with_block(updated.as_ref().unwrap_or(&text), peers);
    if wanted == text {
        return Ok(());
    }
    replace(&etc, &wanted).map_err(failed)
}

/// The instance's `/etc`. Its links must not lead out of the instance, where this process is.
fn open_etc(init: Process) -> rustix::io::Result<OwnedFd> {
    let flags = OFlags::PATH | OFlags::DIRECTORY | OFlags::CLOEXEC;
    let root = openat(
        CWD,
        format!("/proc/{}/root", init.pid),
        flags,
        Mode::empty(),
    )?;
    // Only what is opened before this is surely the instance's.
    init.open().ok_or(rustix::io::Errno::SRCH)?;
    openat2(&root, "etc", flags, Mode::empty(), ResolveFlags::IN_ROOT)
}

fn replace(etc: &OwnedFd, text: &str) -> std::io::Result<()> {
    let _ = unlinkat(etc, FRESH, AtFlags::empty());
    let flags = OFlags::CREATE | OFlags::EXCL | OFlags::WRONLY | OFlags::CLOEXEC;
    let file = openat(etc, FRESH, flags, Mode::from_raw_mode(0o644))?;
    File::from(file).write_all(text.as_bytes())?;
    Ok(renameat(etc, FRESH, etc, "hosts")?)
}

/// Updates the line that the first boot wrote for the instance itself.
fn with_own_address(text: &str, name: &str, address: Ipv4Addr) -> String {
    let ending = format!("\t{name}\n");
    let current = format!("{address}{ending}");
    let is_own = |line: &str| {
        let old = line
            .strip_suffix(&ending)
            .and_then(|it| it.parse::<Ipv4Addr>().ok());
        old.is_some_and(|it| it.octets()[..2] == address.octets()[..2])
    };
    let lines = text.split_inclusive('\n');
    lines
        .map(|line| if is_own(line) { current.as_str() } else { line })
        .collect()
}

/// `text` with its block replaced, or with one at its end.
fn with_block(text: &str, peers: &Peers) -> String {
    let before = text.find(BEGIN).unwrap_or(text.len());
    let after = text[before..]
        .find(END)
        .map_or(text.len(), |at| before + at + END.len() + 1)
        .min(text.len());
    let mut result = text[..before].to_owned();
    if !result.is_empty() && !result.ends_with('\n') {
        result.push('\n');
    }
    result.push_str(BEGIN);
    result.push('\n');
    for peer in &peers.0 {
        let mut names = peer.names();
        names.retain(|name| is_one_name(name));
        if let Some(address) = peer.address.as_ref().filter(|_| !names.is_empty()) {
            result.extend([address, "\t", &names.join(" "), "\n"]);
        }
    }
    result.push_str(END);
    result.push('\n');
    result.push_str(&text[after..]);
    result
}

#[cfg(test)]
mod tests {
    use super::*;
    use banquet_sdk::Peer;

    fn peers(address: &str) -> Peers {
        Peers(vec![Peer {
            suite: "db".into(),
            instance: "db-debian".into(),
            address: Some(address.into()),
            ..Peer::default()
        }])
    }

    #[test]
    fn a_name_that_would_split_the_line_is_left_out() {
        for suite in ["a b", "a#b", "a\n10.0.0.9 b"] {
            let mut peers = peers("10.77.0.2");
            peers.0[0].suite = suite.into();
            let expected = format!("{BEGIN}\n10.77.0.2\tdb-debian\n{END}\n");
            assert_eq!(with_block("", &peers), expected);
        }
    }

    #[test]
    fn the_block_is_replaced_and_nothing_else() {
        let first = with_block("127.0.0.1\tlocalhost", &peers("10.77.0.2"));
        assert_eq!(
            first,
            format!("127.0.0.1\tlocalhost\n{BEGIN}\n10.77.0.2\tdb db-debian\n{END}\n")
        );
        assert_eq!(with_block(&first, &peers("10.77.0.2")), first);
        let more = format!("{first}10.0.0.1\tother\n");
        let second = with_block(&more, &peers("10.77.0.9"));
        assert_eq!(second, more.replace("10.77.0.2", "10.77.0.9"));
    }
}
