//! The code that runs on a machine. This file has the small commands that every machine needs, in both shells.
//!
//! - `script` repairs and inspects users' scripts, and `first_line` says why one does not start.
//! - `powershell`, `login`, `container` and `systemd` run code in those surroundings.
//! - `peer_files` writes the list of peers and the hosts file.

pub mod container;
mod errexit;
pub mod first_line;
#[doc(hidden)]
pub mod login;
pub mod peer_files;
pub mod powershell;
pub mod script;
pub mod systemd;

use banquet_sdk::{Exec, Shell};
use serde_json::json;
use shell_words::quote;

pub use self::errexit::{
    ERREXIT_VARIABLE, GATE_VARIABLE, stop_locally_on_error, stop_on_error, stop_on_error_or_false,
};

/// `text` as one word of a POSIX shell, always in single quotes. Without them, bash would expand
/// `{a,b}`, which [`shell_words::quote`] leaves bare.
pub fn single_quote(text: &str) -> String {
    match quote(text) {
        bare if bare == text => format!("'{bare}'"),
        quoted => quoted.into_owned(),
    }
}

/// Makes commands in the language of a [`Shell`]. All paths are paths of the machine.
pub trait Commands {
    /// `words` as arguments of a script. In PowerShell, `-Name` stays the name of a parameter.
    fn join<'a>(self, words: impl IntoIterator<Item = &'a str>) -> String;
    /// The last part of `path`: the name under which a download arrives.
    fn file_name(self, path: &str) -> &str;
    /// The path of `name` in the directory for temporary files.
    fn temporary(self, name: &str) -> String;
    /// The file in which a member of a cluster finds its peers.
    fn peers_file(self) -> &'static str;
    /// Exits with 0 if `path` exists.
    fn exists(self, path: &str) -> Exec;
    /// Prints a text file.
    fn read(self, path: &str) -> Exec;
    /// Removes files, which need not exist.
    fn remove(self, paths: &[String]) -> Exec;
    /// Copies `name` from the directory `way` to `to` as `cp -R` does, and removes `way`.
    fn deliver(self, way: &str, name: &str, to: &str) -> Exec;
    /// Prints the name that the machine has for itself.
    fn host_name(self) -> Exec;
    /// Prints a text that changes with each boot.
    fn boot_id(self) -> Exec;
    /// Begins a reboot. The connection may break before the command ends.
    fn reboot(self) -> Exec;
}

impl Commands for Shell {
    fn join<'a>(self, words: impl IntoIterator<Item = &'a str>) -> String {
        let word = |word: &str| match word.as_bytes() {
            [b'-', first, rest @ ..]
                if first.is_ascii_alphabetic() && rest.iter().all(u8::is_ascii_alphanumeric) =>
            {
                word.into()
            }
            _ => powershell::quote(word),
        };
        match self {
            Self::Posix => shell_words::join(words),
            Self::PowerShell => words.into_iter().map(word).collect::<Vec<_>>().join(" "),
        }
    }

    fn file_name(self, path: &str) -> &str {
        let mut parts = path.rsplit(|c| c == '/' || (c == '\\' && self == Self::PowerShell));
        parts
            .find(|part| !matches!(*part, "" | "."))
            .filter(|name| *name != "..")
            .unwrap_or_default()
    }

    fn temporary(self, name: &str) -> String {
        match self {
            Self::Posix => format!("/tmp/{name}"),
            Self::PowerShell => format!(r"$env:TEMP\{name}"),
        }
    }

    fn peers_file(self) -> &'static str {
        match self {
            Self::Posix => "/etc/kitchen/peers.json",
            Self::PowerShell => r"C:\ProgramData\kitchen\peers.json",
        }
    }

    fn exists(self, path: &str) -> Exec {
        on_paths(
            self,
            "test -e",
            "if (!(Test-Path -LiteralPath $path)) { exit 1 }",
            &[path.into()],
        )
    }

    fn read(self, path: &str) -> Exec {
        on_paths(
            self,
            "cat",
            "Get-Content -Encoding UTF8 -LiteralPath $path",
            &[path.into()],
        )
    }

    fn remove(self, paths: &[String]) -> Exec {
        on_paths(
            self,
            "rm -f",
            "if ([IO.File]::Exists($path)) { Remove-KitchenPath $path }",
            paths,
        )
    }

    fn deliver(self, way: &str, name: &str, to: &str) -> Exec {
        let from = format!("{way}/{name}");
        let parent = match to.rsplit_once('/') {
            Some(("", _)) | None => ".",
            Some((parent, _)) => parent,
        };
        Exec::new(match self {
            Self::Posix => format!(
                "mkdir -p {} && cp -Rp {} {} && rm -rf {}",
                quote(parent),
                quote(&from),
                quote(to),
                quote(way)
            ),
            Self::PowerShell => {
                powershell::script(include_str!("copy.ps1"), &json!({"from": from, "to": to}))
            }
        })
    }

    fn host_name(self) -> Exec {
        Exec::new(match self {
            Self::Posix => "uname -n",
            Self::PowerShell => "$env:COMPUTERNAME",
        })
    }

    fn boot_id(self) -> Exec {
        Exec::new(match self {
            Self::Posix => {
                "cat /proc/sys/kernel/random/boot_id 2>/dev/null || sysctl -n kern.boottime"
            }
            Self::PowerShell => {
                "(Get-CimInstance Win32_OperatingSystem).LastBootUpTime.ToUniversalTime().Ticks"
            }
        })
    }

    fn reboot(self) -> Exec {
        match self {
            Self::Posix => Exec {
                user: Some("root".into()),
                ..Exec::new("shutdown -r now || reboot")
            },
            Self::PowerShell => Exec::new("shutdown /r /f /t 0"),
        }
    }
}

/// `posix` gets the paths as arguments. `each` runs in PowerShell for each `$path`.
fn on_paths(shell: Shell, posix: &str, each: &str, paths: &[String]) -> Exec {
    Exec::new(match shell {
        Shell::Posix => format!("{posix} {}", shell_words::join(paths)),
        Shell::PowerShell => {
            let text = format!(
                "foreach ($path in $kitchen.paths) {{ $path = Resolve-KitchenPath $path; {each} }}"
            );
            powershell::script(&text, &json!({"paths": paths}))
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_names_of_parameters_stay_without_quotes() {
        assert_eq!(
            Shell::PowerShell.join(["-Port", "1.10", "-a;b", "$x"]),
            "-Port '1.10' '-a;b' '$x'"
        );
    }

    #[test]
    fn a_backslash_separates_only_on_windows() {
        assert_eq!(Shell::PowerShell.file_name(r"C:\a/b\c\"), "c");
        assert_eq!(Shell::Posix.file_name(r"/a/b\c"), r"b\c");
    }
}
