//! The code that runs on the instance, in both shells.

use banquet_sdk::Shell;
use banquet_sdk_tools::shell::powershell::{self, EXIT_ON_FAILURE};
use banquet_sdk_tools::tool::Sudo;
use banquet_system::process::unlisted;
use serde_json::json;
use shell_words::quote;

/// What the user wants to run.
pub enum Work<'a> {
    /// Code that may exit, or not even be well-formed. As in Test Kitchen, it gets no sudo.
    Command(&'a str),
    /// A script in `root_path`. It runs there, because each driver begins in another directory.
    Script {
        name: String,
        arguments: String,
        /// Whether old data must go first. Doing that here saves a round trip.
        clean: bool,
    },
}

/// Makes the commands of one converge.
pub struct Code {
    pub shell: Shell,
    pub sudo: Sudo,
    pub root: String,
    /// The file that a script declares its changes in.
    pub changes: String,
}

impl Code {
    /// Takes old data away. It asks sudo only if necessary, because a `command` may run without one.
    pub fn clean(&self) -> String {
        let data = format!("{}/data", self.root);
        match self.shell {
            Shell::Posix => format!(
                "{}\nrm -rf {old} 2>/dev/null || as_root rm -rf {old}\nmkdir -p {} || exit",
                self.sudo.definition(),
                quote(&self.root),
                old = shell_words::join([&data, &self.changes]),
            ),
            Shell::PowerShell => powershell::script("Remove-KitchenPath $kitchen", &json!(data)),
        }
    }

    /// Runs `work` and ends as it did. If it wrote the file of changes, a line `mark` follows, and each change after a `mark`.
    pub fn run(&self, work: &Work<'_>, mark: &str) -> String {
        match self.shell {
            Shell::Posix => self.posix(work, mark),
            Shell::PowerShell => self.powershell(work, mark),
        }
    }

    fn posix(&self, work: &Work<'_>, mark: &str) -> String {
        let (root, changes, mark) = (quote(&self.root), quote(&self.changes), quote(mark));
        let work = match work {
            Work::Command(code) => format!(
                "rm -f {changes}\nmkdir -p {root} || exit\n{}",
                unlisted::in_new_shell(code)
            ),
            Work::Script {
                name,
                arguments,
                clean,
            } => {
                let clean = if *clean { self.clean() } else { String::new() };
                let path = quote(&format!("{}/{name}", self.root)).into_owned();
                format!(
                    "{clean}\ncd {root} && as_root chmod +x {path} && as_root {path} {arguments}"
                )
            }
        };
        format!(
            "{}\n{work}\ncode=$?\nif [ -f {changes} ]; then\n\
             {{ echo; cat {changes} 2>/dev/null || as_root cat {changes}; echo; }} |\n\
             while IFS= read -r change; do printf '%s%s\\n' {mark} \"$change\"; done\nfi\n\
             exit $code",
            self.sudo.definition()
        )
    }

    fn powershell(&self, work: &Work<'_>, mark: &str) -> String {
        let (code, is_script, clean) = match work {
            Work::Command(code) => ((*code).to_owned(), false, false),
            Work::Script {
                name,
                arguments,
                clean,
            } => (
                format!("& {} {arguments}", powershell::quote(&format!(r".\{name}"))),
                true,
                *clean,
            ),
        };
        let parameters = json!({
            "root": self.root,
            "code": code + EXIT_ON_FAILURE,
            "is_script": is_script,
            "clean": clean,
            "mark": mark,
        });
        powershell::wrapper(include_str!("run.ps1"), &parameters)
    }
}
