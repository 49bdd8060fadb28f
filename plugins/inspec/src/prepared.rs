//! The ssh login of a prepared container. Without a named transport, commands go through the engine,
//! but InSpec's own backend for it runs everything as root. Test Kitchen lets it log in.

use std::time::Duration;

use banquet_sdk::{Context, SshTarget, State, Target};
use banquet_sdk_tools::shell::login::engine_replaces_ssh;
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;

/// How long sshd may take to greet.
const GREETING: Duration = Duration::from_secs(10);

/// The login that the driver has set up, if the file names no transport.
pub(crate) fn login(cx: &Context, state: &State) -> Option<SshTarget> {
    let is_container = matches!(cx.target(), Target::Container(_));
    let key = state.str("ssh_key");
    let key = key.filter(|_| is_container && engine_replaces_ssh(cx))?;
    Some(SshTarget {
        hostname: state.str("hostname")?.into(),
        port: state.get("port")?.as_u64()?.try_into().ok()?,
        username: state.str("username")?.into(),
        keys: vec![key.into()],
        ..SshTarget::default()
    })
}

/// Whether sshd answers. The engine accepts a connection to a published port even if nothing listens.
pub(crate) async fn answers(login: &SshTarget) -> bool {
    let greeting = async {
        let mut stream = TcpStream::connect((login.hostname.as_str(), login.port)).await?;
        stream.read_u8().await
    };
    matches!(tokio::time::timeout(GREETING, greeting).await, Ok(Ok(_)))
}

/// Whether this line of InSpec says that it could not log in, or could not use sudo.
pub(crate) fn is_refusal(line: &str) -> bool {
    line.contains("can't connect to 'ssh' backend") || line.contains("Sudo failed")
}
