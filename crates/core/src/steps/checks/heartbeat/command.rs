//! Questions that are commands: on a member over its transport, or on the workstation.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use banquet_sdk::{Exec, Shell};
use banquet_sdk_tools::powershell;
use serde_json::json;
use tokio::time::Instant;

use super::asker::Http;
use super::pace::{self, Reply};
use super::record::Record;
use crate::matrix::Heartbeat;
use crate::step::dialer::Target;
use crate::step::*;

/// Runs `exec` at fixed moments, however long each takes.
pub(super) async fn ask_by_command(
    runner: &Runner,
    exec: &Exec,
    beat: &Heartbeat,
    record: &mut Record<'_>,
    scope: &Scope,
) -> Result<(), Failure> {
    let answered = &AtomicBool::new(false);
    let ask = || async move {
        let started = Instant::now();
        let lost = runner.ask(exec.clone(), beat.timeout).await.err();
        if lost.as_ref().is_none_or(|seen| seen.answered) {
            answered.store(true, Ordering::Relaxed);
        }
        Ok(Reply {
            took: started.elapsed(),
            error: lost.map(|seen| seen.text),
        })
    };
    let (pacer, collector) = pace::pair(beat, record);
    let ((), last) = tokio::join!(pacer.run(ask), collector.run(beat, record, scope));
    match last? {
        // Not once did the command say anything about what it is to ask.
        Some(error) if !answered.load(Ordering::Relaxed) => {
            let message = format!("its command could not be run: {error}");
            Err(Failure::new(Cause::Verify, message))
        }
        _ => Ok(()),
    }
}

/// The request as a command for a member with this shell.
pub(super) fn request_command(
    shell: Shell,
    target: &Target,
    http: Option<&Http>,
    timeout: Duration,
) -> String {
    match shell {
        Shell::Posix => asking(target, http, timeout),
        Shell::PowerShell => asking_by_powershell(target, http),
    }
}

/// The question as a command for a member whose network no words lead into: `curl` asks HTTP, `nc`
/// or bash connects.
fn asking(target: &Target, http: Option<&Http>, timeout: Duration) -> String {
    let host = target.host.as_deref().unwrap_or("127.0.0.1");
    let (port, seconds) = (target.port, timeout.as_secs_f64());
    let Some(http) = http else {
        let whole = timeout.as_secs().max(1);
        // The small `nc` of BusyBox has no `-z`, and its complaint would count as a lost request.
        return format!(
            "if command -v nc >/dev/null; then said=$(nc -z -w {whole} {0} {port} 2>&1) || case $said in \
             *'invalid option'* | *'unrecognized option'*) nc -w {whole} {0} {port} -e true ;; \
             *) echo \"$said\" >&2; false ;; esac; \
             else timeout {seconds} bash -c {1}; fi",
            shell_words::quote(host),
            shell_words::quote(&format!("exec 3<>/dev/tcp/{host}/{port}"))
        );
    };
    let question = &http.question;
    let url = format!("http://{host}:{port}{}", question.path);
    let url = shell_words::quote(&url);
    let method = match question.method.as_str() {
        "HEAD" => "--head".into(),
        method => format!("-X {}", shell_words::quote(method)),
    };
    let ask = format!("curl -sS -m {seconds} {method} -w '\\n%{{http_code}}' {url}");
    let status = match http.status {
        Some(status) => format!("[ \"$code\" = {status} ]"),
        None => "[ \"$code\" -ge 100 ] && [ \"$code\" -lt 400 ]".into(),
    };
    let body = match &http.body {
        Some(body) => format!(
            " && {{ printf '%s' \"$answer\" | sed '$d' | grep -qE {} || {{ echo another body >&2; exit 1; }}; }}",
            shell_words::quote(body)
        ),
        None => String::new(),
    };
    format!(
        "answer=$({ask}) || exit; code=${{answer##*[!0-9]}}; {{ {status} || {{ echo status $code >&2; exit 1; }}; }}{body}"
    )
}

/// The question as a command for a member with Windows.
fn asking_by_powershell(target: &Target, http: Option<&Http>) -> String {
    let host = target.host.as_deref().unwrap_or("127.0.0.1");
    let http = http.map(|it| {
        let (method, path) = (&it.question.method, &it.question.path);
        json!({"method": method, "path": path, "status": it.status, "body": it.body})
    });
    powershell::script(
        include_str!("ask.ps1"),
        &json!({"host": host, "port": target.port, "http": http}),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::step::dialer::parse_target;
    use crate::steps::checks::http::Question;

    #[test]
    fn questions_become_commands_of_a_member() {
        let to = parse_target("http://lb:8080/x").unwrap();
        let tcp = asking(&to, None, Duration::from_millis(500));
        assert!(tcp.contains("nc -z -w 1 lb 8080"), "{tcp}");
        let http = Http {
            question: Question {
                method: "HEAD".into(),
                host: "lb".into(),
                path: "/x".into(),
            },
            status: Some(204),
            body: Some("^it's".into()),
        };
        let line = asking(&to, Some(&http), Duration::from_secs(2));
        for part in [
            "-m 2 --head",
            " http://lb:8080/x",
            "= 204 ]",
            r"grep -qE '^it'\''s'",
        ] {
            assert!(line.contains(part), "{part} in {line}");
        }
    }
}
