//! The shell code that runs on the instance; `as_root` is a function of the kitchen's.

use banquet_sdk::Shell;
use banquet_sdk_tools::shell::powershell;
use serde_json::json;
use shell_words::quote;

use crate::sandbox::{INSTALL, LIST, MANAGED};

/// Makes `root` ready for an upload. The client runs as root and creates directories there, into
/// which the user could not write. If that cannot be repaired, the upload reports it.
pub fn before_upload(shell: Shell, root: &str, forgets_node: bool) -> Option<String> {
    if shell == Shell::PowerShell {
        let code = || {
            powershell::script(
                "Remove-KitchenPath $kitchen.nodes",
                &json!({"nodes": format!("{root}/nodes")}),
            )
        };
        return forgets_node.then(code);
    }
    let forget = if forgets_node {
        "as_root rm -rf nodes || exit\n"
    } else {
        ""
    };
    Some(format!(
        r#"cd {root} 2>/dev/null || exit 0
{forget}user=$(id -u)
if [ "$user" != 0 ]; then
    as_root chown -hR "$user" {managed} nodes 2>/dev/null
    [ -O cache ] || as_root chown -h "$user" cache 2>/dev/null
fi
exit 0
"#,
        root = quote(root),
        managed = MANAGED.join(" "),
    ))
}

/// Removes from `root` what went since the last converge: of what is managed everything that the
/// list does not name, and the nodes of members that are gone. Where there are no tools to look, it
/// stays.
pub fn prune(shell: Shell, root: &str, gone: &[String]) -> String {
    if shell == Shell::PowerShell {
        let parameters = json!({"root": root, "list": LIST, "managed": MANAGED, "gone": gone});
        return powershell::script(include_str!("prune.ps1"), &parameters);
    }
    let managed = MANAGED.join(" ");
    let gone: String = gone
        .iter()
        .map(|name| format!("as_root rm -f {}\n", quote(&format!("nodes/{name}.json"))))
        .collect();
    format!(
        r#"cd {root} || exit
{gone}if command -v find >/dev/null && command -v xargs >/dev/null && command -v grep >/dev/null; then
    find {managed} ! -type d 2>/dev/null | grep -vxF -f {LIST} | tr '\n' '\0' | as_root xargs -0 rm -f --
    find {managed} -depth -type d 2>/dev/null | grep -vxF -f {LIST} | tr '\n' '\0' | as_root xargs -0 rmdir -- 2>/dev/null
fi
mkdir -p cookbooks
"#,
        root = quote(root)
    )
}

/// Shell code that runs the uploaded installer in the directory `root`.
pub fn install(root: &str) -> String {
    format!("as_root sh {}", quote(&format!("{root}/{INSTALL}")))
}

/// Runs `commands` one after another until one fails, then makes the file `node` readable, which the
/// client wrote. `program` must be there.
pub fn converge(shell: Shell, program: &str, commands: &[String], node: Option<&str>) -> String {
    if shell == Shell::PowerShell {
        let words = |line: &String| shell_words::split(line).unwrap_or_else(|_| vec![line.clone()]);
        let commands: Vec<_> = commands.iter().map(words).collect();
        return powershell::wrapper(include_str!("converge.ps1"), &json!({"commands": commands}));
    }
    let program = quote(program);
    let commands: String = commands
        .iter()
        .map(|command| format!("as_root {command} || exit\n"))
        .collect();
    let node = node.map_or_else(String::new, |node| {
        let node = quote(node);
        format!("[ ! -e {node} ] || as_root chmod a+r {node}\n")
    });
    format!(
        "as_root sh -c 'command -v \"$0\" >/dev/null' {program} || {{ echo there is no {program} >&2; exit 127; }}\n\
         {commands}{node}exit 0"
    )
}
