//! Commands, files and ports of a pod, as the contract has them.

use std::io::Seek;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use banquet_sdk::{
    Connection, Discard, Error, Exec, ExitStatus, Output, PortStream, Result, Status, Stdin,
    Stream, async_trait,
};
use banquet_sdk_tools::shell::container::WATCH;
use banquet_sdk_tools::shell::container::archive::{self, PACK, UNPACK};
use banquet_sdk_tools::shell::single_quote;
use banquet_system::process::{Collect, LineWriter, unlisted};
use tokio::io::{AsyncRead, AsyncWriteExt, empty};

use super::exec::{Event, OFF, PAUSED, Running};
use super::handle::Pod;

/// What the shell returns in place of an exit code if the pod is off or paused.
const IS_OFF: ExitStatus = ExitStatus(998);
const IS_PAUSED: ExitStatus = ExitStatus(999);

/// About so many bytes of what `tar` complains of are kept.
const COMPLAINTS: usize = 4096;

/// A way to a pod through the API server.
pub struct ToPod {
    pub pod: Pod,
    /// Hears of links that a download leaves out.
    pub output: Arc<dyn Output>,
}

impl ToPod {
    /// Whether the pod, which must run, is on, off or paused.
    pub async fn status(&self) -> Result<Status> {
        let mut running = Running::start(&self.pod, &guarded(":"), empty()).await?;
        loop {
            return match running.next().await? {
                Event::Printed(..) => continue,
                Event::Exited(IS_OFF) => Ok(Status::Stopped),
                Event::Exited(IS_PAUSED) => Ok(Status::Paused),
                Event::Exited(_) => Ok(Status::Running),
                Event::Killed(_) => {
                    let error =
                        Error::lost(format!("the container of {} is ending", self.pod.object));
                    Err(self.pod.explain_ending(error).await)
                }
            };
        }
    }

    /// Runs code of the plugin in the first shell itself, also if the pod is off or paused.
    pub async fn run_code(&self, code: &str, output: &dyn Output) -> Result<ExitStatus> {
        self.run(code, empty(), output).await
    }

    async fn run(
        &self,
        code: &str,
        input: impl AsyncRead + Send + Unpin,
        output: &dyn Output,
    ) -> Result<ExitStatus> {
        let mut running = Running::start(&self.pod, code, input).await?;
        let mut lines = LineWriter::new(output);
        let end = loop {
            match running.next().await {
                Ok(Event::Printed(stream, bytes)) => lines.push(stream, &bytes).await,
                end => break end,
            }
        };
        lines.finish().await;
        self.exit_status(end?).await
    }

    /// A command that died with its pod has no exit code: a test that expects a failure must not pass.
    async fn exit_status(&self, end: Event) -> Result<ExitStatus> {
        let refused = |why| {
            Err(Error::machine(format!(
                "run a command in {}: it is {why}",
                self.pod.object
            )))
        };
        match end {
            Event::Exited(IS_OFF) => refused("switched off"),
            Event::Exited(IS_PAUSED) => refused("paused"),
            Event::Exited(status) => Ok(status),
            Event::Killed(status) if self.status().await? == Status::Running => Ok(status),
            _ => Err(Error::lost(format!(
                "{} was switched off while the command ran",
                self.pod.object
            ))),
        }
    }

    async fn download_one(&self, remote: &str, local: &Path) -> Result<()> {
        let (directory, name) = archive::split(remote);
        let code = supervised(&call(PACK, &[directory, &name]), 0);
        let mut running = Running::start(&self.pod, &code, empty()).await?;
        let (mut pipe, unpacking) = archive::unpacked(local);
        let mut said = Vec::new();
        let status = loop {
            match running.next().await? {
                Event::Printed(Stream::Err, bytes) if said.len() < COMPLAINTS => said.extend(bytes),
                Event::Printed(Stream::Err, _) => {}
                // The archive is refused. It may have no end, so nobody waits for it.
                Event::Printed(_, bytes) if pipe.write_all(&bytes).await.is_err() => {
                    break ExitStatus(0);
                }
                Event::Printed(..) => {}
                end => break self.exit_status(end).await?,
            }
        };
        drop(pipe);
        let unpacked = archive::unpacking_ended(unpacking, local).await;
        succeeded(
            status,
            &format!("download {remote}"),
            &String::from_utf8_lossy(&said),
        )?;
        if let Some(note) = unpacked?.note() {
            self.output.note(note).await;
        }
        Ok(())
    }
}

#[async_trait]
impl Connection for ToPod {
    async fn exec(&self, exec: &Exec, output: &dyn Output) -> Result<ExitStatus> {
        let input: &[u8] = match &exec.stdin {
            Stdin::Empty => &[],
            Stdin::Bytes(bytes) => bytes,
        };
        let code = supervised(&command(&unlisted::exec(exec))?, input.len() as u64);
        self.run(&code, input, output).await
    }

    async fn upload(&self, locals: &[&Path], remote: &str) -> Result<()> {
        // The pod must know the length first, so the archive is a file without a name.
        let locals: Vec<PathBuf> = locals.iter().map(PathBuf::from).collect();
        let packing = tokio::task::spawn_blocking(move || {
            let mut file =
                archive::pack(&locals, archive::Owner::default(), tempfile::tempfile()?)?;
            let length = file.stream_position()?;
            file.rewind()
                .map(|()| (tokio::fs::File::from_std(file), length))
        });
        let packed = packing.await.map_err(std::io::Error::from).flatten();
        let (file, length) =
            packed.map_err(|it| Error::from(it).while_doing("read the files to upload"))?;
        let said = Collect::default();
        let status = self
            .run(&supervised(&call(UNPACK, &[remote]), length), file, &said)
            .await?;
        succeeded(status, &format!("upload to {remote}"), &said.into_parts().1)
    }

    async fn download(&self, remotes: &[&str], local: &Path) -> Result<()> {
        for remote in remotes {
            self.download_one(remote, local).await?;
        }
        Ok(())
    }

    async fn dial(&self, port: u16) -> Result<Box<dyn PortStream>> {
        let Pod { api, object, .. } = &self.pod;
        let doing = format!("connect to port {port} of {object}");
        // A forwarded port opens even if nothing listens behind it.
        let listens = format!("grep -qs ':{port:04X} 0*:0000 0A' /proc/net/tcp /proc/net/tcp6");
        match self.run_code(&guarded(&listens), &Discard).await? {
            ExitStatus(0) => {}
            ExitStatus(127) => {
                return Err(Error::unsupported(format!(
                    "{doing}: the image has no `grep`"
                )));
            }
            _ => return Err(Error::machine(format!("{doing}: nothing listens there"))),
        }
        let pods = kube::Api::<k8s_openapi::api::core::v1::Pod>::namespaced(
            api.server.client.clone(),
            &object.namespace,
        );
        let ports = [port];
        let forwarder = api.retry(|| pods.portforward(&object.name, &ports)).await;
        let stream = forwarder
            .map_err(|it| api.error(&doing, it))?
            .take_stream(port);
        Ok(Box::new(stream.ok_or_else(|| Error::machine(doing))?))
    }
}

fn succeeded(status: ExitStatus, doing: &str, said: &str) -> Result<()> {
    if status.success() {
        return Ok(());
    }
    Err(Error::machine(format!(
        "{doing}: {}",
        said.trim().replace('\n', "; ")
    )))
}

/// Code that runs `code` unless the pod is off or paused.
fn guarded(code: &str) -> String {
    let (off, paused) = (IS_OFF.0, IS_PAUSED.0);
    format!(
        "if [ -e {OFF} ]; then kitchen_refusal={off}; elif [ -e {PAUSED} ]; then kitchen_refusal={paused}; else\n{code}\nfi"
    )
}

/// Code that runs `code` in a subshell with `length` bytes of input, and kills it when nobody waits.
fn supervised(code: &str, length: u64) -> String {
    // The first shell closes descriptor 3 before it prints the markers.
    let watch = "watch test -e /proc/$$/fd/3 &";
    let before = match length {
        0 => watch.to_owned(),
        _ => format!("{{ head -c {length} <&3; {watch} }} |"),
    };
    guarded(&format!("{WATCH}{before} (exec 3<&-; {code})"))
}

/// Code that runs `code` with these arguments.
fn call(code: &str, arguments: &[&str]) -> String {
    let arguments: Vec<_> = arguments.iter().map(|it| single_quote(it)).collect();
    format!("set -- {}; {code}", arguments.join(" "))
}

/// Code that becomes the user's command. Kubernetes cannot choose the user of an exec.
fn command(exec: &Exec) -> Result<String> {
    let mut code = String::new();
    for (name, value) in &exec.environment {
        let fits = |c: char| c.is_ascii_alphanumeric() || c == '_';
        if !name.starts_with(|c: char| fits(c) && !c.is_ascii_digit()) || !name.chars().all(fits) {
            return Err(Error::unsupported(format!(
                "{name:?} is no name of a variable of the shell"
            )));
        }
        code += &format!("export {name}={}; ", single_quote(value));
    }
    code += &call(
        "",
        &[&exec.command, exec.user.as_deref().unwrap_or_default()],
    );
    if exec.user.is_some() {
        code += r#"case $(id -u) in "$(id -u "$2" 2>/dev/null)") ;; 0) [ "$2" = root ] || exec su "$2" -s /bin/sh -c "$1" ;;
            *) exec sudo -nE -u "$2" sh -c "$1" ;; esac; "#;
    }
    Ok(code + r#"exec sh -c "$1""#)
}
