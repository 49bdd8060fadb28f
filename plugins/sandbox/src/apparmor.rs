//! The AppArmor profile with which a program may use user namespaces on Ubuntu 24.04 and later.

use std::os::unix::ffi::OsStrExt;
use std::path::Path;

/// The profile for the program at this absolute path, which must have no symbolic links. It needs
/// AppArmor 4.
pub fn apparmor_profile(program: &Path) -> String {
    let name = profile_name(program);
    let pattern = String::from_iter(program.as_os_str().as_bytes().iter().copied().map(escape));
    format!(
        "\
# Lets the kitchen, and the commands that it starts, use user namespaces. It confines nothing.
abi <abi/4.0>,

profile {name} \"{pattern}\" flags=(unconfined) {{
  userns,

  include if exists <local/{name}>
}}
"
    )
}

/// Each path has its own name, so that one installation does not replace the profile of another.
pub fn profile_name(program: &Path) -> String {
    let hash = blake3::hash(program.as_os_str().as_bytes()).to_hex();
    format!("banquet-{}", &hash[..8])
}

/// A path in a profile is a pattern, with variables.
fn escape(byte: u8) -> String {
    if byte.is_ascii_alphanumeric() || b"/._- ".contains(&byte) {
        char::from(byte).into()
    } else {
        format!("\\x{byte:02x}")
    }
}
