//! Commands over an open WinRM shell of the stand-in, by the kitchen and by pywinrm.

use std::time::{Duration, Instant};

use banquet_sdk::{Context, Discard, Exec, Identity, State, Transport};
use banquet_sdk_testing::requires_with;
use banquet_system::cleanup::complete;
use banquet_test_kit::measure::{Table, pair};
use banquet_test_kit::stand_ins::windows::{StandIn, python};

/// Prints the seconds of one command.
const PYWINRM: &str = r#"
import base64, os, time, winrm
client = winrm.Protocol(f"http://127.0.0.1:{os.environ['WINDOWS_PORT']}/wsman", "ntlm", "administrator",
                        os.environ["WINDOWS_PASSWORD"], proxy=None)
shell, started = client.open_shell(), time.time()
code = base64.b64encode("Write-Output 1".encode("utf-16le")).decode()
command = client.run_command(shell, "powershell -NoProfile -NonInteractive -EncodedCommand " + code)
assert client.get_command_output(shell, command)[2] == 0
client.cleanup_command(shell, command)
print(time.time() - started)
client.close_shell(shell)
"#;

pub fn measure(table: &mut Table, runs: usize) {
    let Some(machine) = requires_with("winrm", || StandIn::try_start("")) else {
        return;
    };
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let cx = Context::for_tests(
        Identity::for_tests(),
        machine.path(""),
        banquet_sdk_testing::settings(machine.settings()),
    );
    let mut state = State::in_memory();
    state.set("hostname", "127.0.0.1");
    let connection = runtime
        .block_on(banquet_winrm::Winrm.connect(&cx, &state))
        .expect("a connection");
    let ours = || {
        let started = Instant::now();
        let status = runtime.block_on(complete(
            connection.exec(&Exec::new("Write-Output 1"), &Discard),
        ));
        assert!(status.expect("an exit code").success());
        started.elapsed()
    };
    let theirs = || {
        let ran = python()
            .args(["-c", PYWINRM])
            .envs(&machine.variables)
            .output()
            .expect("Python runs");
        Duration::from_secs_f64(
            String::from_utf8_lossy(&ran.stdout)
                .trim()
                .parse()
                .expect("seconds"),
        )
    };
    let command = pair(runs, ours, theirs);
    table.ratio("a command over WinRM (stand-in)", &command, "pywinrm", 1.5);
    machine.requests();
    ours();
    table.plain("its requests", &machine.requests().len().to_string());
}
