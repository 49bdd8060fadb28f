//! A script starts in `root_path`, and in Test Kitchen in the user's home. This module warns where
//! that can matter.

use std::path::Path;

use banquet_sdk::{Connection, Context, Exec, ExitStatus};
use banquet_sdk_tools::tool::file_name;
use banquet_system::process::Collect;
use banquet_system::text;

/// Lists the entries of `root_path` that the script has written. `chmod` has set the time of its
/// last change just before it ran.
const WRITTEN: &str = r#"cd "$ROOT" || exit
start=$(stat -c %Z "./$SCRIPT") || exit
for name in * .[!.]*; do
    [ -e "$name" ] && [ "$(stat -c %Y "./$name")" -ge "$start" ] && echo "$name"
done"#;

/// Warns if `script` has failed, or has written into `root`, unless it chooses its own directory or
/// names `root` itself.
pub async fn warn(
    cx: &Context,
    connection: &dyn Connection,
    root: &str,
    script: &Path,
    status: ExitStatus,
) {
    let text = std::fs::read(script)
        .map(text::from_bytes)
        .unwrap_or_default();
    let is_aware =
        |line: &str| line.starts_with("cd ") || line.trim() == "cd" || line.contains(root);
    if text.lines().any(is_aware) {
        return;
    }
    let result = match first_written(connection, root, &file_name(script)).await {
        Some(name) => format!("wrote `{name}` there"),
        None if status.success() => return,
        None => "failed".into(),
    };
    cx.note(format!(
        "warning: the script started in {root} and {result}. Test Kitchen starts it in the user's \
         home. If it relies on that, begin it with `cd`."
    ))
    .await;
}

async fn first_written(connection: &dyn Connection, root: &str, script: &str) -> Option<String> {
    let output = Collect::default();
    let list = Exec::new(WRITTEN).var("ROOT", root).var("SCRIPT", script);
    connection.exec(&list, &output).await.ok()?;
    let (names, _) = output.into_parts();
    let is_ours = |name: &str| [script, "data"].contains(&name) || name.starts_with("changes-");
    names.lines().find(|it| !is_ours(it)).map(String::from)
}
