//! System calls for raw sockets, signals and copies of files.

// The standard library lacks them, and this crate has no dependencies.
#![allow(unsafe_code)]

use std::ffi::{CString, c_char, c_int, c_long, c_ulong, c_void};
use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd};
use std::path::Path;

// These have the same values on x86-64 and aarch64.
pub const AF_NETLINK: c_int = 16;
pub const SOL_SOCKET: c_int = 1;
const SOCK_RAW: c_int = 3;
const PIDFD_SEND_SIGNAL: c_long = 424;
const ESRCH: i32 = 3;
const ENXIO: i32 = 6;
const SEEK_DATA: c_int = 3;
const SEEK_HOLE: c_int = 4;
/// The limit of Linux for the value of an extended attribute, and for the list of their names.
const ATTRIBUTE_SIZE: usize = 64 << 10;

unsafe extern "C" {
    safe fn socket(domain: c_int, kind: c_int, protocol: c_int) -> c_int;
    fn setsockopt(fd: c_int, level: c_int, name: c_int, value: *const c_void, size: u32) -> c_int;
    fn poll(entries: *mut PollEntry, count: c_ulong, timeout: c_int) -> c_int;
    fn syscall(number: c_long, ...) -> c_long;
    safe fn setfsuid(user: u32) -> u32;
    safe fn kill(process: i32, signal: i32) -> i32;
    safe fn lseek(fd: c_int, offset: c_long, whence: c_int) -> c_long;
    safe fn fallocate(fd: c_int, mode: c_int, offset: c_long, length: c_long) -> c_int;
    fn statvfs(path: *const c_char, fields: *mut c_ulong) -> c_int;
    fn mkfifo(path: *const c_char, mode: u32) -> c_int;
    fn llistxattr(path: *const c_char, names: *mut u8, size: usize) -> isize;
    fn lgetxattr(path: *const c_char, name: *const u8, value: *mut u8, size: usize) -> isize;
    fn lsetxattr(
        path: *const c_char,
        name: *const u8,
        value: *const u8,
        size: usize,
        flags: c_int,
    ) -> c_int;
}

/// `T` is a datagram socket of the standard library, whose calls suit a raw socket too.
pub fn open_raw<T: From<OwnedFd>>(domain: c_int, protocol: c_int) -> io::Result<T> {
    let fd = socket(domain, SOCK_RAW, protocol);
    if fd < 0 {
        return Err(io::Error::last_os_error());
    }
    // SAFETY: the descriptor is new.
    Ok(unsafe { OwnedFd::from_raw_fd(fd) }.into())
}

pub fn set_option(
    socket: &impl AsRawFd,
    level: c_int,
    name: c_int,
    value: &[u32],
) -> io::Result<()> {
    let (pointer, size) = (value.as_ptr().cast(), size_of_val(value) as u32);
    // SAFETY: the pointer and the size describe `value`, which outlives the call.
    if unsafe { setsockopt(socket.as_raw_fd(), level, name, pointer, size) } < 0 {
        return Err(io::Error::last_os_error());
    }
    Ok(())
}

/// `struct pollfd`.
#[repr(C)]
struct PollEntry {
    fd: c_int,
    wanted: i16,
    happened: i16,
}

/// Waits until some of `sockets` have a message or an error, and returns their positions.
pub fn wait_for_input(sockets: &[impl AsRawFd]) -> io::Result<Vec<usize>> {
    const POLLIN: i16 = 1;
    const NO_TIMEOUT: c_int = -1;
    let mut entries: Vec<_> = sockets
        .iter()
        .map(|socket| PollEntry {
            fd: socket.as_raw_fd(),
            wanted: POLLIN,
            happened: 0,
        })
        .collect();
    // SAFETY: the pointer and the count describe `entries`, which outlives the call.
    while unsafe { poll(entries.as_mut_ptr(), entries.len() as c_ulong, NO_TIMEOUT) } < 0 {
        let error = io::Error::last_os_error();
        if error.kind() != io::ErrorKind::Interrupted {
            return Err(error);
        }
    }
    Ok((0..entries.len())
        .filter(|index| entries[*index].happened != 0)
        .collect())
}

/// `directory` is that of the process in /proc. A process that has ended is not an error.
pub fn send_signal(directory: &impl AsRawFd, process: i32, signal: i32) -> io::Result<()> {
    let [descriptor, number, none] = [directory.as_raw_fd(), signal, 0].map(c_long::from);
    // SAFETY: the call reads no memory, because its only pointer is null.
    if unsafe { syscall(PIDFD_SEND_SIGNAL, descriptor, number, none, none) } == 0 {
        return Ok(());
    }
    let has_ended = || io::Error::last_os_error().raw_os_error() == Some(ESRCH);
    // Linux before 5.1 and older seccomp profiles lack the call above.
    if has_ended() || kill(process, signal) == 0 || has_ended() {
        return Ok(());
    }
    Err(io::Error::last_os_error())
}

/// Runs `work` while file systems take this thread for `user`. Without `CAP_SETUID`, nothing changes.
pub fn with_file_user<T>(user: u32, work: impl FnOnce() -> T) -> T {
    let before = setfsuid(user);
    let result = work();
    setfsuid(before);
    result
}

fn c_path(path: &Path) -> io::Result<CString> {
    Ok(CString::new(path.as_os_str().as_encoded_bytes())?)
}

/// The bytes that an ordinary user can still write to the file system of `path`.
pub fn free_space(path: &Path) -> io::Result<u64> {
    let (path, mut fields) = (c_path(path)?, [0; 32]);
    // SAFETY: the path ends with a zero, and `fields` is larger than `struct statvfs`.
    if unsafe { statvfs(path.as_ptr(), fields.as_mut_ptr()) } < 0 {
        return Err(io::Error::last_os_error());
    }
    let [_, block_size, _, _, available, ..] = fields.map(u128::from);
    Ok((block_size * available).try_into().unwrap_or(u64::MAX))
}

pub fn make_pipe(path: &Path) -> io::Result<()> {
    let path = c_path(path)?;
    // SAFETY: the path ends with a zero.
    if unsafe { mkfifo(path.as_ptr(), 0o600) } < 0 {
        return Err(io::Error::last_os_error());
    }
    Ok(())
}

/// Makes `file` longer without writing to it, and takes the space for that. Returns false if it could not.
pub fn extend_file(file: &File, bytes: u32) -> io::Result<bool> {
    let end = file.metadata()?.len().cast_signed();
    Ok(fallocate(file.as_raw_fd(), 0, end, bytes.into()) == 0)
}

/// The next part of `file` that is not a hole. It moves the file's position.
pub fn find_data(file: &impl AsRawFd, position: u64) -> Option<Range<u64>> {
    let seek = |from: u64, whence| u64::try_from(lseek(file.as_raw_fd(), from as c_long, whence));
    match seek(position, SEEK_DATA) {
        Ok(start) => Some(start..seek(start, SEEK_HOLE).unwrap_or(u64::MAX)),
        Err(_) if io::Error::last_os_error().raw_os_error() == Some(ENXIO) => None,
        Err(_) => Some(position..u64::MAX),
    }
}

/// Like `cp -a`, it ignores the attributes that cannot be set. The label of SELinux stays that of `to`.
pub fn copy_extended_attributes(from: &Path, to: &Path) -> io::Result<()> {
    let (from, to, mut names) = (c_path(from)?, c_path(to)?, vec![0; ATTRIBUTE_SIZE]);
    // SAFETY: the path ends with a zero, and the size is that of `names`.
    let size = unsafe { llistxattr(from.as_ptr(), names.as_mut_ptr(), names.len()) };
    names.truncate(size.try_into().unwrap_or(0));
    let names = names.split_inclusive(|it| *it == 0);
    for name in names.filter(|it| it.ends_with(&[0]) && *it != b"security.selinux\0") {
        let mut value = vec![0; ATTRIBUTE_SIZE];
        // SAFETY: the paths and the name end with a zero, and no size exceeds that of `value`.
        unsafe {
            let size = lgetxattr(
                from.as_ptr(),
                name.as_ptr(),
                value.as_mut_ptr(),
                value.len(),
            );
            if let Ok(size) = size.try_into() {
                lsetxattr(to.as_ptr(), name.as_ptr(), value.as_ptr(), size, 0);
            }
        }
    }
    Ok(())
}
