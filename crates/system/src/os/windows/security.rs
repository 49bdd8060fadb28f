//! Reads and writes the owner and the access control list of a file, as SDDL.

use std::ffi::c_void;
use std::io;
use std::os::windows::io::AsRawHandle;
use std::path::Path;
use std::ptr::null_mut;
use std::sync::LazyLock;

use windows_sys::Win32::Foundation::LocalFree;
use windows_sys::Win32::Security::Authorization::{
    ConvertSecurityDescriptorToStringSecurityDescriptorW, ConvertSidToStringSidW,
    ConvertStringSecurityDescriptorToSecurityDescriptorW, GetNamedSecurityInfoW, SDDL_REVISION_1,
    SE_FILE_OBJECT, SetNamedSecurityInfoW,
};
use windows_sys::Win32::Security::{
    DACL_SECURITY_INFORMATION, GetSecurityDescriptorDacl, GetTokenInformation,
    OWNER_SECURITY_INFORMATION, PROTECTED_DACL_SECURITY_INFORMATION, SECURITY_ATTRIBUTES,
    TOKEN_QUERY, TOKEN_USER, TokenUser,
};
use windows_sys::Win32::Storage::FileSystem::CreateDirectoryW;
use windows_sys::Win32::System::Threading::{GetCurrentProcess, OpenProcessToken};

use super::{check, own, wide};

/// Memory that a call has allocated for its result.
struct Allocated(*mut c_void);

impl Allocated {
    /// # Safety
    ///
    /// The memory must hold UTF-16 with a terminating zero.
    unsafe fn text(&self) -> String {
        let start = self.0.cast::<u16>();
        // SAFETY: nothing after the terminating zero is read.
        let units = (0..).map(|index| unsafe { *start.add(index) });
        String::from_utf16_lossy(&units.take_while(|unit| *unit != 0).collect::<Vec<_>>())
    }
}

impl Drop for Allocated {
    fn drop(&mut self) {
        // SAFETY: the pointer is null or from `LocalAlloc`, and is not used again.
        unsafe { LocalFree(self.0) };
    }
}

/// The security id of this user, such as `S-1-5-21-…`.
pub fn user() -> io::Result<&'static str> {
    static USER: LazyLock<io::Result<String>> = LazyLock::new(read_user);
    let failed = |error| io::Error::other(format!("read the security id of the user: {error}"));
    USER.as_deref().map_err(failed)
}

fn read_user() -> io::Result<String> {
    // Aligned for the structure, with room for the longest id (68 bytes) after it.
    let mut buffer = [0_u64; 32];
    let (mut token, mut length, mut text) = (null_mut(), 0, Allocated(null_mut()));
    // SAFETY: each call gets the size of its buffer, and results are read only after success.
    unsafe {
        check(OpenProcessToken(
            GetCurrentProcess(),
            TOKEN_QUERY,
            &mut token,
        ))?;
        let token = own(token)?;
        let (size, place) = (size_of_val(&buffer) as u32, buffer.as_mut_ptr().cast());
        check(GetTokenInformation(
            token.as_raw_handle(),
            TokenUser,
            place,
            size,
            &mut length,
        ))?;
        let id = (*place.cast::<TOKEN_USER>()).User.Sid;
        check(ConvertSidToStringSidW(id, (&raw mut text.0).cast()))?;
        Ok(text.text())
    }
}

/// The security id of the owner, or an abbreviation such as `BA`.
pub fn owner(path: &Path) -> io::Result<String> {
    let text = read(path, OWNER_SECURITY_INFORMATION)?;
    Ok(text.trim_start_matches("O:").into())
}

/// The access control list, such as `D:P(A;;FA;;;SY)`.
pub fn access_list(path: &Path) -> io::Result<String> {
    read(path, DACL_SECURITY_INFORMATION)
}

fn read(path: &Path, part: u32) -> io::Result<String> {
    let name = wide(path.canonicalize()?);
    let (mut descriptor, mut text) = (Allocated(null_mut()), Allocated(null_mut()));
    // SAFETY: the name ends with a zero, optional results are null, and the others are owned.
    unsafe {
        check_code(GetNamedSecurityInfoW(
            name.as_ptr(),
            SE_FILE_OBJECT,
            part,
            null_mut(),
            null_mut(),
            null_mut(),
            null_mut(),
            &mut descriptor.0,
        ))?;
        check(ConvertSecurityDescriptorToStringSecurityDescriptorW(
            descriptor.0,
            SDDL_REVISION_1,
            part,
            (&raw mut text.0).cast(),
            null_mut(),
        ))?;
        Ok(text.text())
    }
}

/// Creates a directory that has the access control list from the start.
pub fn create_directory(path: &Path, list: &str) -> io::Result<()> {
    // The canonical form has no limit of length.
    let path = std::path::absolute(path)?;
    let parent = path.parent().unwrap_or(&path).canonicalize()?;
    let name = wide(parent.join(path.file_name().unwrap_or_default()));
    let descriptor = parse(list)?;
    let attributes = SECURITY_ATTRIBUTES {
        nLength: size_of::<SECURITY_ATTRIBUTES>() as u32,
        lpSecurityDescriptor: descriptor.0,
        bInheritHandle: 0,
    };
    // SAFETY: the name ends with a zero, and the descriptor outlives the call.
    check(unsafe { CreateDirectoryW(name.as_ptr(), &attributes) })
}

/// Replaces the access control list. The files in a directory inherit it.
pub fn set_access_list(path: &Path, list: &str) -> io::Result<()> {
    let (name, descriptor) = (wide(path.canonicalize()?), parse(list)?);
    let (mut entries, mut is_present, mut is_default) = (null_mut(), 0, 0);
    // SAFETY: the name ends with a zero, and `entries` points into `descriptor`, which outlives it.
    unsafe {
        check(GetSecurityDescriptorDacl(
            descriptor.0,
            &mut is_present,
            &mut entries,
            &mut is_default,
        ))?;
        check_code(SetNamedSecurityInfoW(
            name.as_ptr(),
            SE_FILE_OBJECT,
            DACL_SECURITY_INFORMATION | PROTECTED_DACL_SECURITY_INFORMATION,
            null_mut(),
            null_mut(),
            entries,
            null_mut(),
        ))
    }
}

fn parse(list: &str) -> io::Result<Allocated> {
    let (list, mut descriptor) = (wide(list), Allocated(null_mut()));
    // SAFETY: the text ends with a zero, and the result is owned.
    check(unsafe {
        ConvertStringSecurityDescriptorToSecurityDescriptorW(
            list.as_ptr(),
            SDDL_REVISION_1,
            &mut descriptor.0,
            null_mut(),
        )
    })?;
    Ok(descriptor)
}

fn check_code(code: u32) -> io::Result<()> {
    match code {
        0 => Ok(()),
        _ => Err(io::Error::from_raw_os_error(code.cast_signed())),
    }
}
