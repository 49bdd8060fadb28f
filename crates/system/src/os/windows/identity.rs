//! Who the user and the workstation are.

use std::ptr::null_mut;

use windows_sys::Win32::System::Registry::{
    HKEY_LOCAL_MACHINE, RRF_RT_REG_SZ, RRF_SUBKEY_WOW6464KEY, RegGetValueW,
};

use super::{security, wide};

/// Returns false: not even an administrator can enter the namespaces of a container.
pub fn is_root() -> bool {
    false
}

/// A text that differs between the users of the workstation, and fits into a file name.
pub fn user_id() -> String {
    let id = security::user().unwrap_or_default();
    id.rsplit('-').next().unwrap_or_default().to_owned()
}

/// The name of the workstation.
pub fn host_name() -> String {
    std::env::var("COMPUTERNAME").unwrap_or_default()
}

/// The id of the installation. It is empty where there is none.
pub fn machine_id() -> String {
    let (key, name) = (
        wide(r"SOFTWARE\Microsoft\Cryptography"),
        wide("MachineGuid"),
    );
    let mut text = [0_u16; 64];
    let mut size = size_of_val(&text) as u32;
    // SAFETY: both names end with a zero, and `size` is that of the buffer.
    let code = unsafe {
        RegGetValueW(
            HKEY_LOCAL_MACHINE,
            key.as_ptr(),
            name.as_ptr(),
            RRF_RT_REG_SZ | RRF_SUBKEY_WOW6464KEY,
            null_mut(),
            text.as_mut_ptr().cast(),
            &mut size,
        )
    };
    let id = text.split(|unit| *unit == 0).next().filter(|_| code == 0);
    String::from_utf16_lossy(id.unwrap_or_default())
}
