//! Fills a volume in memory, and frees it again.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::Duration;

use crate::copy_protocol::Report;
use crate::system::extend_file;

const CHUNK: usize = 1 << 20;
const RETRY_TIME: Duration = Duration::from_micros(200);

/// The mode `fill` of the program. It refuses any file system but tmpfs.
///
/// Until its file is removed, it takes all space that becomes free, as a growing log would. Otherwise a program that
/// overwrites a file would always get the space of the old content.
pub fn fill(directory: &str, name: &str) -> io::Result<()> {
    if !fs::read_to_string("/proc/self/mounts")?.contains(&format!(" {directory} tmpfs ")) {
        return Err(io::Error::other("the volume is not in memory"));
    }
    let path = Path::new(directory).join(name);
    let mut file = File::options().create(true).append(true).open(path)?;
    // Writing all of it would take seconds on a busy machine.
    while extend_file(&file, CHUNK as u32)? {}
    let zeros = vec![0; CHUNK];
    while append(&mut file, &zeros)? {}
    writeln!(io::stdout(), "{}", Report::Done)?;
    while file.metadata()?.nlink() > 0 {
        if !append(&mut file, &zeros)? {
            std::thread::sleep(RETRY_TIME);
        }
    }
    Ok(())
}

/// Returns whether there was room for all `bytes`.
fn append(file: &mut File, bytes: &[u8]) -> io::Result<bool> {
    match file.write_all(bytes) {
        Err(error) if error.kind() == ErrorKind::StorageFull => Ok(false),
        result => result.map(|()| true),
    }
}

/// The mode `free` of the program.
pub fn free(directory: &str, name: &str) -> io::Result<()> {
    let path = Path::new(directory).join(name);
    if path.exists() {
        let file = File::options().write(true).open(&path)?;
        fs::remove_file(path)?;
        // The filler may still have it open.
        file.set_len(0)?;
    }
    writeln!(io::stdout(), "{}", Report::Done)
}
