//! Fills a volume in memory, and frees it again.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::path::Path;

use crate::copy_protocol::Report;

const CHUNK: usize = 1 << 20;

/// The mode `fill` of the program. It refuses any file system but tmpfs.
pub fn fill(directory: &str, name: &str) -> io::Result<()> {
    if !fs::read_to_string("/proc/self/mounts")?.contains(&format!(" {directory} tmpfs ")) {
        return Err(io::Error::other("the volume is not in memory"));
    }
    let mut file = File::create(Path::new(directory).join(name))?;
    let zeros = vec![0; CHUNK];
    loop {
        match file.write_all(&zeros) {
            Err(error) if error.kind() == ErrorKind::StorageFull => {
                return writeln!(io::stdout(), "{}", Report::Done);
            }
            result => result?,
        }
    }
}

/// The mode `free` of the program.
pub fn free(directory: &str, name: &str) -> io::Result<()> {
    match fs::remove_file(Path::new(directory).join(name)) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
        _ => writeln!(io::stdout(), "{}", Report::Done),
    }
}
