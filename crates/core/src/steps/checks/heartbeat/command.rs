//! Questions that are commands: on a member over its transport, or on the workstation.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use banquet_sdk::{Exec, Shell};
use banquet_sdk_tools::shell::powershell;
use banquet_system::text;
use serde_json::json;
use tokio::time::Instant;

use super::asker::Http;
use super::keys::Heartbeat;
use super::pace::{self, Reply};
use super::record::Record;
use crate::step::dialer::{Target, bracket_ipv6};
use crate::step::*;
use crate::steps::checks::http::Question;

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
) -> Result<Exec, Failure> {
    let mut exec = Exec::new(match shell {
        Shell::Posix => asking(target, http, timeout),
        Shell::PowerShell => asking_by_powershell(target, http, timeout),
    });
    let Some(Http { question, .. }) = http else {
        return Ok(exec);
    };
    // The text of a command can reach a log.
    if let Some(credentials) = &question.authorization {
        exec = exec.var("KITCHEN_AUTHORIZATION", credentials);
    }
    if let Some(file) = ca_file(question) {
        let authorities = std::fs::read(file).map(text::from_bytes)?;
        exec = match shell {
            // A bundle can be too long for a variable.
            Shell::Posix => exec.stdin(authorities),
            Shell::PowerShell => exec.var("KITCHEN_AUTHORITIES", authorities),
        };
    }
    Ok(exec)
}

fn ca_file(question: &Question) -> Option<&std::path::Path> {
    question.encryption.as_ref()?.ca_file.as_deref()
}

/// The arguments of curl, without the credentials and the file of authorities.
fn curl_arguments(target: &Target, question: &Question, timeout: Duration) -> Vec<String> {
    let mut words = vec![
        "-gsS".into(),
        "-m".into(),
        timeout.as_secs_f64().to_string(),
    ];
    match question.method.as_str() {
        "HEAD" => words.push("--head".into()),
        method => words.extend(["-X".into(), method.into()]),
    }
    words.extend(["-w".into(), r"\n%{http_code}".into()]);
    let mut host = target.host.as_deref().unwrap_or("127.0.0.1");
    let mut scheme = "http";
    if let Some(encryption) = &question.encryption {
        scheme = "https";
        words.extend(encryption.insecure.then(|| "-k".into()));
        // The dialer may have replaced the name that the certificate has.
        let is_address = |text: &str| text.parse::<std::net::IpAddr>().is_ok();
        if is_address(host) && !is_address(&encryption.server_name) {
            words.extend([
                "--resolve".into(),
                format!("{}:{}:{host}", encryption.server_name, target.port),
            ]);
            host = &encryption.server_name;
        }
    }
    words.push(format!(
        "{scheme}://{}:{}{}",
        bracket_ipv6(host),
        target.port,
        question.path
    ));
    words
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
    let mut ask = format!(
        "curl {}",
        shell_words::join(curl_arguments(target, question, timeout))
    );
    if question.authorization.is_some() {
        ask = format!(
            r#"printf 'header = "Authorization: %s"' "$KITCHEN_AUTHORIZATION" | {ask} -K -"#
        );
    }
    if ca_file(question).is_some() {
        ask = format!(
            r#"ca=$(mktemp) && trap 'rm -f "$ca"' EXIT && cat >"$ca" && {ask} --cacert "$ca""#
        );
    }
    // A failure quotes the last line, and curl ends a refused certificate with general advice.
    let get_answer = if question.encryption.is_some() {
        format!(
            r#"answer=$({ask} 2>&1) || {{ code=$?; printf '%s\n' "$answer" | grep 'curl: ' >&2; exit $code; }}"#
        )
    } else {
        format!("answer=$({ask}) || exit")
    };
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
        "{get_answer}; code=${{answer##*[!0-9]}}; {{ {status} || {{ echo status $code >&2; exit 1; }}; }}{body}"
    )
}

/// The question as a command for a member with Windows.
fn asking_by_powershell(target: &Target, http: Option<&Http>, timeout: Duration) -> String {
    let host = target.host.as_deref().unwrap_or("127.0.0.1");
    let http = http.map(|http| {
        let question = &http.question;
        let curl = question
            .encryption
            .is_some()
            .then(|| curl_arguments(target, question, timeout));
        json!({
            "method": question.method,
            "url": format!("http://{}:{}{}", bracket_ipv6(host), target.port, question.path),
            "curl": curl,
            "status": http.status,
            "body": http.body,
        })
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
                authorization: None,
                encryption: None,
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
