//! Certificates for an engine that is reached over the network.

use std::path::{Path, PathBuf};

use banquet_sdk::{Context, Error, Result};
use banquet_system::files::remove_if_exists;
use banquet_system::{os, private};

use crate::config::settings::Settings;
use crate::engine::endpoint::Surroundings;

/// Directory in `.kitchen` with links to the files that the section names.
const LINKS: &str = "docker-tls";

/// Directory with `ca.pem`, `cert.pem` and `key.pem`, as engines' clients expect it; none where the
/// section asks for no encryption.
pub fn directory(
    cx: &Context,
    settings: &Settings,
    around: &Surroundings,
) -> Result<Option<PathBuf>> {
    if !settings.tls && !settings.tls_verify {
        return Ok(None);
    }
    let usual = around.certificates().ok_or_else(|| {
        Error::config("/tls", "there is no directory of certificates")
            .hint("Set DOCKER_CERT_PATH to the directory with ca.pem, cert.pem and key.pem.")
    })?;
    let files = [
        ("ca.pem", "/tls_cacert", &settings.tls_cacert),
        ("cert.pem", "/tls_cert", &settings.tls_cert),
        ("key.pem", "/tls_key", &settings.tls_key),
    ];
    if files.iter().all(|(_, _, configured)| configured.is_none()) {
        return Ok(Some(usual));
    }
    let mut links = Vec::new();
    for (name, key, configured) in files {
        let file = match configured {
            Some(configured) => cx.root.join(configured),
            None => usual.join(name),
        };
        if !file.is_file() {
            let message = format!("{}: no such file", file.display());
            return Err(Error::missing(key, message));
        }
        links.push((name, file));
    }
    // Other settings have another directory.
    let hash = blake3::hash(format!("{links:?}").as_bytes()).to_hex();
    let directory = cx.kitchen_dir.join(LINKS).join(&hash[..16]);
    private::directory(&directory)?;
    for (name, file) in links {
        link(&file, &directory.join(name))?;
    }
    Ok(Some(directory))
}

fn link(file: &Path, at: &Path) -> Result<()> {
    if at.exists() && !os::is_alias(file, at) {
        remove_if_exists(at)?;
    }
    match os::create_alias(file, at) {
        Err(error) if error.kind() != std::io::ErrorKind::AlreadyExists => Err(error.into()),
        _ => Ok(()),
    }
}

#[cfg(all(test, unix))]
mod tests {
    use banquet_sdk::{Identity, Section};
    use serde_json::{Value, json};

    use super::*;

    fn found(root: &Path, values: Value) -> Result<Option<PathBuf>> {
        let identity = Identity {
            project: "p".into(),
            cluster: None,
            instance: "web".into(),
            suite: "web".into(),
            platform: "debian".into(),
            run: "r".into(),
        };
        let cx = Context::for_tests(identity, root.into(), Section::default());
        let usual = root.join("usual").display().to_string();
        let around = Surroundings {
            variable: &|name| (name == "DOCKER_CERT_PATH").then(|| usual.clone()),
            exists: &|_| false,
        };
        directory(&cx, &serde_json::from_value(values).unwrap(), &around)
    }

    #[test]
    fn files_of_any_name_are_found_by_the_usual_ones() {
        let root = tempfile::tempdir().unwrap();
        std::fs::create_dir(root.path().join("usual")).unwrap();
        for (name, text) in [(".docker.ca", "own"), ("usual/cert.pem", "usual")] {
            std::fs::write(root.path().join(name), text).unwrap();
        }
        assert_eq!(
            found(root.path(), json!({"tls_cacert": "x"})).unwrap(),
            None
        );
        let plain = found(root.path(), json!({"tls": true})).unwrap();
        assert_eq!(plain, Some(root.path().join("usual")));
        let own = json!({"tls_verify": true, "tls_cacert": ".docker.ca"});
        let error = found(root.path(), own.clone()).unwrap_err();
        assert_eq!(error.key.as_deref(), Some("/tls_key"));
        std::fs::write(root.path().join("usual/key.pem"), "key").unwrap();
        for _ in 0..2 {
            let directory = found(root.path(), own.clone()).unwrap().unwrap();
            let read = |name: &str| std::fs::read_to_string(directory.join(name)).unwrap();
            assert_eq!([read("ca.pem"), read("cert.pem")], ["own", "usual"]);
        }
    }
}
