//! The instance as a tool's shell code sees it.

use std::path::Path;

use banquet_sdk::{
    Changes, Connection, Context, Converged, Environment, ExitStatus, Output, Result, Shell,
};
use banquet_system::process::Collect;

use super::{Base, Stage, Sudo, Tail, Watch, download, exit_error, prefixed, upload, variables};
use crate::shell::login;

/// Shell functions for code that runs with [`Guest`]: `packages_update`, `packages_install NAME...`
/// by whatever installs packages there, and `fetch URL FILE`. A failed `fetch` leaves no file, and
/// prints the address (without credentials and query) and the reason.
pub const PACKAGES: &str = r#"
have() { command -v "$1" >/dev/null 2>&1; }
packages_update() {
    if have apt-get; then as_root apt-get -q update
    elif have dnf; then as_root dnf -q -y makecache
    elif have yum; then as_root yum -q -y makecache
    elif have zypper; then as_root zypper --non-interactive refresh
    elif have apk; then as_root apk update -q
    elif have pacman; then as_root pacman -Sy --noconfirm
    fi
}
packages_install() {
    if have apt-get; then
        as_root env DEBIAN_FRONTEND=noninteractive apt-get -q -y \
            -o DPkg::Lock::Timeout=300 install --no-install-recommends "$@"
    elif have dnf; then as_root dnf -q -y install "$@"
    elif have yum; then as_root yum -q -y install "$@"
    elif have zypper; then as_root zypper --non-interactive install "$@"
    elif have apk; then as_root apk add -q "$@"
    elif have pacman; then as_root pacman -S --noconfirm --needed "$@"
    elif have pkg; then as_root pkg install -y "$@"
    elif have pkg_add; then as_root pkg_add -I "$@"
    else echo "no package manager that is known: $*" >&2; return 1
    fi
}
fetch() {
    if have curl; then fetch_output=$(curl -fsSL --retry 3 -o "$2" "$1" 2>&1)
    elif have wget; then fetch_output=$(LC_ALL=C wget -O "$2" "$1" 2>&1)
    elif have python3; then
        fetch_output=$(python3 -c 'import sys, urllib.request
try: urllib.request.urlretrieve(*sys.argv[1:])
except Exception as error: sys.exit("python3: %s" % error)' "$1" "$2" 2>&1)
    else fetch_output='error: the instance has no curl, wget or python3'; false
    fi && return
    fetch_code=$?
    rm -f "$2"
    fetch_reason=$(printf '%s\n' "$fetch_output" |
        grep -iE '^(curl|wget|python3): |error|failed|denied|no such|unsupported' | tail -n 1)
    printf 'download of %s failed: %s\n' "$1" "${fetch_reason:-exit code $fetch_code}" |
        sed -e 's,://[^/ ]*@,://,g' -e 's,\(://[^? ]*\)?[^ ]*,\1,g' >&2
    return "$fetch_code"
}
"#;

/// One converge by a tool that runs on the instance.
#[derive(Clone)]
pub struct Guest<'a> {
    /// The call of the plugin that uses the tool.
    pub cx: &'a Context,
    /// The way to the instance.
    pub connection: &'a dyn Connection,
    base: &'a Base,
    sudo: Sudo,
    /// Variables of everything that runs.
    pub environment: Environment,
}

impl<'a> Guest<'a> {
    /// The instance at the other end of `connection`.
    pub fn new(cx: &'a Context, connection: &'a dyn Connection, base: &'a Base) -> Self {
        let proxies = [
            ("http_proxy", &base.http_proxy),
            ("https_proxy", &base.https_proxy),
            ("ftp_proxy", &base.ftp_proxy),
            ("no_proxy", &base.no_proxy),
        ];
        Self {
            cx,
            connection,
            base,
            sudo: Sudo::of(base.sudo, base.sudo_command.as_deref()),
            environment: variables(cx, proxies),
        }
    }

    /// `root_path`, without a slash at its end.
    pub fn root(&self) -> &str {
        self.base.root_path.trim_end_matches('/')
    }

    /// Runs code in the shell of the instance. In a POSIX shell, `as_root` runs its arguments as root.
    /// A non-zero exit is an answer.
    pub async fn run(&self, code: &str, output: &dyn Output) -> Result<ExitStatus> {
        let code = match self.cx.shell() {
            Shell::Posix => format!("{}\n{code}", self.sudo.definition()),
            Shell::PowerShell => code.into(),
        };
        let code = prefixed(self.cx.shell(), self.base.command_prefix.as_deref(), code);
        let exec = login::exec(self.cx, code).env(&self.environment);
        self.connection.exec(&exec, output).await
    }

    /// Runs code that must succeed; `what` is for the error ("install Salt"), which has the last
    /// lines that were printed.
    pub async fn must(&self, what: &str, code: &str) -> Result<()> {
        let watch: Watch<'_, Tail> = Watch::new(&*self.cx.output, Tail::see);
        let status = self.run(code, &watch).await?;
        if status.success() {
            return Ok(());
        }
        Err(exit_error(what, status.0, &watch.seen().indented()))
    }

    /// What code prints, without showing it; an empty text where it fails.
    pub async fn ask(&self, code: &str) -> Result<String> {
        let text = Collect::default();
        let status = self.run(code, &text).await?;
        let (out, _) = text.into_parts();
        Ok(if status.success() { out } else { String::new() })
    }

    /// The instance's PATH, where `program` is not on it for the user or root; none where it is.
    pub async fn lacks(&self, program: &str) -> Result<Option<String>> {
        let program = shell_words::quote(program);
        let code = format!(
            "command -v {program} || as_root sh -c 'command -v \"$0\"' {program} || echo \"none in $PATH\""
        );
        let found = self.ask(&code).await?;
        let path = found.trim().strip_prefix("none in ");
        Ok(path.map(str::to_owned))
    }

    /// Puts what `uploads` names on the instance.
    pub async fn uploads(&self) -> Result<()> {
        let way = format!("{}/upload-{}", self.root(), self.cx.identity.instance);
        for (local, remote) in &self.base.uploads {
            upload(self.cx, self.connection, (local, remote), &way).await?;
        }
        Ok(())
    }

    /// Puts the content of a stage into `root_path`, from which `old` are removed first.
    pub async fn send(&self, stage: &Stage, old: &[&str]) -> Result<()> {
        let root = shell_words::quote(self.root());
        let old: Vec<String> = old
            .iter()
            .map(|name| format!("{root}/{}", shell_words::quote(name)))
            .collect();
        let code = format!("as_root rm -rf {}\nmkdir -p {root}", old.join(" "));
        self.must(&format!("prepare {}", self.root()), &code)
            .await?;
        let entries = stage.entries()?;
        let entries: Vec<&Path> = entries.iter().map(std::path::PathBuf::as_path).collect();
        self.connection.upload(&entries, self.root()).await
    }

    /// Fetches what `downloads` names; what cannot be fetched is reported and fails nothing, as in Test
    /// Kitchen (provisioner/base.rb).
    pub async fn downloads(&self) {
        for (remote, local) in &self.base.downloads {
            let fetched = download(self.cx, self.connection, (remote, local)).await;
            if let Err(error) = fetched {
                self.cx.note(format!("download {remote}: {error}")).await;
            }
        }
    }

    /// Runs the `work` of a provisioner after the uploads. The downloads follow also if it fails.
    pub async fn converge(&self, work: impl Future<Output = Result<Changes>>) -> Result<Converged> {
        self.uploads().await?;
        let changes = work.await;
        self.downloads().await;
        Ok(Converged { changes: changes? })
    }
}

#[cfg(all(test, unix))]
mod tests {
    use std::io::{BufRead, BufReader, Write};
    use std::net::TcpListener;
    use std::process::{Command, Output};

    use banquet_system::os::on_path;

    use super::PACKAGES;

    /// Runs `fetch` in `directory`, on a machine whose only download tool is `tool`.
    fn fetch_with(tool: &str, url: &str, directory: &std::path::Path) -> Output {
        let code = format!("{PACKAGES}\nhave() {{ [ \"$1\" = {tool} ]; }}\nfetch \"$0\" file");
        let mut command = Command::new("sh");
        command.args(["-c", &code, url]).current_dir(directory);
        command.env("no_proxy", "127.0.0.1").output().unwrap()
    }

    /// Answers one request, and returns the address of the server.
    fn serve_once(status: &'static str) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            lines.take_while(|line| !line.is_empty()).for_each(drop);
            write!(stream, "HTTP/1.0 {status}\r\nContent-Length: 2\r\n\r\nhi").unwrap();
        });
        address
    }

    fn installed_tools() -> impl Iterator<Item = &'static str> {
        let tools = ["curl", "wget", "python3"].into_iter();
        tools.filter(|tool| on_path(tool).is_some())
    }

    #[test]
    fn every_tool_downloads() {
        for tool in installed_tools() {
            let directory = tempfile::tempdir().unwrap();
            let url = format!("http://{}/install.sh", serve_once("200 OK"));
            let output = fetch_with(tool, &url, directory.path());
            assert!(output.status.success(), "{tool}: {output:?}");
            assert_eq!(std::fs::read(directory.path().join("file")).unwrap(), b"hi");
        }
    }

    #[test]
    fn failed_download_names_address_and_reason_and_leaves_no_file() {
        for tool in installed_tools() {
            let directory = tempfile::tempdir().unwrap();
            let url = format!("http://{}/install.sh", serve_once("404 Not Found"));
            let output = fetch_with(tool, &format!("{url}?token=secret"), directory.path());
            let message = String::from_utf8_lossy(&output.stderr);
            let reason = message.strip_prefix(&format!("download of {url} failed: "));
            assert!(reason.is_some_and(|it| it.contains("404")), "{message}");
            assert!(!output.status.success() && !message.contains("secret"));
            assert!(!directory.path().join("file").exists(), "{tool}");
        }
    }

    #[test]
    fn missing_download_tool_is_reported_without_credentials() {
        let directory = tempfile::tempdir().unwrap();
        let output = fetch_with("none", "http://me:secret@127.0.0.1/x", directory.path());
        assert_eq!(
            String::from_utf8_lossy(&output.stderr),
            "download of http://127.0.0.1/x failed: error: the instance has no curl, wget or python3\n"
        );
        assert!(!output.status.success());
    }
}
