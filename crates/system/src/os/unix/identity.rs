//! Who the user and the workstation are.

/// Whether this process runs as root.
pub fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

/// A text that differs between the users of the workstation, and fits into a file name.
pub fn user_id() -> String {
    rustix::process::geteuid().as_raw().to_string()
}

/// The name of the workstation.
pub fn host_name() -> String {
    let system = rustix::system::uname();
    system.nodename().to_string_lossy().into_owned()
}

/// The id of the installation. It is empty where there is none, as in many containers.
#[cfg(not(target_os = "macos"))]
pub fn machine_id() -> String {
    let id = std::fs::read_to_string("/etc/machine-id").unwrap_or_default();
    id.trim().to_owned()
}

/// The id of the hardware. It is empty where there is none.
#[cfg(target_os = "macos")]
#[allow(unsafe_code, reason = "no safe wrapper has this call")]
pub fn machine_id() -> String {
    let mut id = [0; 16];
    let limit = libc::timespec {
        tv_sec: 5,
        tv_nsec: 0,
    };
    // SAFETY: `id` has the 16 bytes of a `uuid_t`, and both pointers outlive the call.
    match unsafe { libc::gethostuuid(id.as_mut_ptr(), &limit) } {
        0 => format!("{:032x}", u128::from_be_bytes(id)),
        _ => String::new(),
    }
}
