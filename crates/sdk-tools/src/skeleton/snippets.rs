//! Shell code that several provisioners run on the instance. It needs [`crate::tool::PACKAGES`] and
//! [`crate::shell::script::CLEAN_DOWNLOAD`] if it installs something.

use shell_words::quote;

/// Updates the lists of packages if `is_wanted`.
pub fn update_packages(is_wanted: bool) -> &'static str {
    if is_wanted { "packages_update" } else { "true" }
}

/// Downloads an installer script to `file`, and runs it as root.
pub fn run_installer(url: &str, file: &str, version: Option<&str>) -> String {
    let version = version.map_or(String::new(), |it| format!(" -v {}", quote(it)));
    let url = quote(url);
    format!("fetch {url} {file} && clean_download {file} {url} && as_root sh {file}{version}")
}

/// Runs `before` and `code`, then `after` even if they fail. Use it in a subshell, because the
/// transport's code may have a trap too.
pub fn with_hooks(before: Option<&str>, code: &str, after: &str) -> String {
    let before = before.unwrap_or(":");
    format!("ended() {{ code=$?\n{after}\nexit $code\n}}\ntrap ended EXIT\n{before}\n{code}")
}
