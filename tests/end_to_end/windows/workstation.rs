//! PowerShell on the workstation, which the transport `exec` uses on Windows.

use banquet_sdk::Exec;
use banquet_sdk_tools::shell::powershell::{self, Local};
use banquet_system::process::Collect;
use banquet_test_kit::needs;

#[needs("winrm")]
#[tokio::test]
async fn a_command_gets_its_directory_and_variables_and_returns_its_exit_code() {
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("file"), "content").unwrap();
    let mut exec = Exec::new("Get-Content file\n$env:WORD\nexit 7");
    exec.environment.insert("WORD", "grün");
    let (local, output) = (Local(directory.path().into()), Collect::default());
    let status = powershell::exec(&local, &exec, &output).await.unwrap();
    assert_eq!(
        (status.0, output.into_parts().0.as_str()),
        (7, "content\ngrün\n")
    );
}

#[needs("winrm")]
#[tokio::test]
async fn a_background_process_outlives_its_command_and_does_not_block_it() {
    let directory = tempfile::tempdir().unwrap();
    let exec = Exec::new("[Diagnostics.Process]::Start('sleep', '600').Id");
    let (local, output) = (Local(directory.path().into()), Collect::default());
    let running = powershell::exec(&local, &exec, &output);
    let status = tokio::time::timeout(std::time::Duration::from_secs(120), running).await;
    assert!(status.unwrap().unwrap().success());
    let id = output.into_parts().0;
    let killed = std::process::Command::new("kill").arg(id.trim()).status();
    assert!(killed.unwrap().success());
}
