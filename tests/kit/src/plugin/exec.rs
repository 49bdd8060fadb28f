//! Commands on a connection, with their output collected.

use banquet_sdk::{Connection, Exec, ExitStatus};
use banquet_system::process::Collect;

/// Returns the exit status, standard output and standard error of a command.
pub async fn run(connection: &dyn Connection, exec: &Exec) -> (ExitStatus, String, String) {
    let text = Collect::default();
    let status = connection.exec(exec, &text).await.unwrap();
    let (out, err) = text.into_parts();
    (status, out, err)
}

/// Returns the standard output of a command that must succeed, without trailing white space.
pub async fn answer(connection: &dyn Connection, command: &str) -> String {
    let (status, out, err) = run(connection, &Exec::new(command)).await;
    assert_eq!(status, ExitStatus(0), "{command}: {out}{err}");
    out.trim_end().to_owned()
}
