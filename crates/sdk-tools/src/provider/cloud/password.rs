//! The password of a Windows machine. The machine invents it at its first boot, and hands it to the
//! cloud encrypted with the RSA key of its key pair.

use std::time::Duration;

use banquet_sdk::{Context, Error, Result, Shell, State};
use base64::prelude::{BASE64_STANDARD, Engine};
use rsa::pkcs1::DecodeRsaPrivateKey;
use rsa::pkcs8::DecodePrivateKey;
use rsa::{Pkcs1v15Encrypt, RsaPrivateKey};

/// AWS recommends waiting for 15 minutes.
const FIRST_BOOT: Duration = Duration::from_secs(20 * 60);

/// Whether the transport needs the password that the machine invents.
pub(crate) fn is_needed(cx: &Context) -> bool {
    let has_own = ["password", "client_cert"]
        .iter()
        .any(|key| cx.transport_setting(key).is_some());
    cx.shell() == Shell::PowerShell && cx.plugins.transport == "winrm" && !has_own
}

/// Notes `password` in the state, if it is needed. `ask` is called every `interval` until it
/// returns the encrypted password in Base64. The key is `ssh_key` of the state or of the transport.
pub async fn note<F>(
    cx: &Context,
    state: &mut State,
    interval: Duration,
    ask: impl Fn() -> F,
) -> Result<()>
where
    F: Future<Output = Result<String>>,
{
    if !is_needed(cx) || state.get("password").is_some() {
        return Ok(());
    }
    let failed = |why: String| {
        Error::machine(format!("read the password of Windows: {why}")).hint(
            "Set `ssh_key` of the transport to the private RSA key of the key pair, or set its \
             `password`.",
        )
    };
    let file = state
        .str("ssh_key")
        .or_else(|| cx.transport_setting("ssh_key")?.as_str());
    let file = file.ok_or_else(|| failed("there is no private key".into()))?;
    let path = banquet_system::files::locate(file, &cx.root);
    let text = std::fs::read_to_string(path).map_err(|error| failed(format!("{file}: {error}")))?;
    let key =
        parse(&text).ok_or_else(|| failed(format!("{file} is no RSA key without a passphrase")))?;

    cx.note("waiting for the password of Windows, which takes minutes")
        .await;
    let asking = || async { Ok(Some(ask().await?).filter(|it| !it.trim().is_empty())) };
    let encrypted = cx
        .poll(
            "waiting for the password of Windows",
            interval,
            FIRST_BOOT,
            asking,
        )
        .await?;
    state.set(
        "password",
        decrypt(&key, &encrypted).ok_or_else(|| failed(format!("{file} does not decrypt it")))?,
    );
    state.checkpoint()
}

fn parse(text: &str) -> Option<RsaPrivateKey> {
    let openssh = || {
        ssh_key::PrivateKey::from_openssh(text)
            .ok()?
            .key_data()
            .rsa()?
            .try_into()
            .ok()
    };
    openssh()
        .or_else(|| RsaPrivateKey::from_pkcs1_pem(text).ok())
        .or_else(|| RsaPrivateKey::from_pkcs8_pem(text).ok())
}

fn decrypt(key: &RsaPrivateKey, text: &str) -> Option<String> {
    let bytes = BASE64_STANDARD
        .decode(text.split_whitespace().collect::<String>())
        .ok()?;
    String::from_utf8(key.decrypt(Pkcs1v15Encrypt, &bytes).ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    use std::sync::Mutex;

    use banquet_sdk::{Identity, Platform, Section};

    /// Writes one key in three formats, and prints a password that OpenSSL has encrypted with it.
    const ENCRYPT: &str = "ssh-keygen -q -t rsa -b 2048 -N '' -f openssh &&
        for form in PEM PKCS8; do cp openssh $form; ssh-keygen -p -N '' -m $form -f $form >&2; done &&
        printf 'pa$$wörd' | openssl pkeyutl -encrypt -inkey PEM | openssl base64";

    #[banquet_test_kit::needs("openssl", "ssh-keygen")]
    #[tokio::test]
    async fn the_password_is_awaited_and_decrypted() {
        let directory = tempfile::tempdir().unwrap();
        let mut command = banquet_system::process::shell(&[], ENCRYPT);
        command.current_dir(&directory);
        let encrypted = banquet_system::process::capture(command).await.unwrap();
        let mut cx = Context::for_tests(
            Identity::for_tests(),
            directory.path().into(),
            Section::default(),
        );
        (cx.platform, cx.plugins.transport) = (Platform::windows(), "winrm".into());
        for file in ["openssh", "PEM", "PKCS8"] {
            let answers = Mutex::new(vec![encrypted.clone(), String::new()]);
            let mut state = State::in_memory();
            state.set("ssh_key", file);
            let ask = || async { Ok(answers.lock().unwrap().pop().unwrap()) };
            note(&cx, &mut state, Duration::ZERO, ask).await.unwrap();
            assert_eq!(state.str("password"), Some("pa$$wörd"));
        }
    }
}
