//! Credentials of registries, from `DOCKER_AUTH_CONFIG` and the user's Docker configuration:
//! `credHelpers`, `credsStore`, `auths`.

use std::collections::{BTreeSet, HashMap};

use banquet_sdk::{Context, Error, Result, Stdin};
use banquet_system::process;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use bollard::Docker;
use bollard::auth::DockerCredentials;
use serde_json::Value;

use crate::engine::client_config::{ClientConfig, field, text};
use crate::engine::endpoint::Surroundings;

/// The name under which Docker keeps the credentials of its own registry.
const DOCKER_HUB: &str = "https://index.docker.io/v1/";

/// Where a registry's credentials are.
#[derive(Debug, PartialEq, Eq)]
enum Source<'a> {
    /// A helper program, `docker-credential-NAME`.
    Helper(&'a str),
    /// An entry of `auths`.
    Entry(&'a Value),
    None,
}

struct Store {
    file: Value,
    /// The content of `DOCKER_AUTH_CONFIG`, which wins over the file.
    variable: Value,
}

/// The credentials for the registry of `image`. A helper that fails only causes a warning, because
/// the image may be public.
pub async fn for_image(cx: &Context, image: &str) -> Option<DockerCredentials> {
    match Store::load(cx).await.credentials(registry(image)).await {
        Ok(found) => found,
        Err(error) => {
            let warning = format!("warning: pulling without credentials: {}", error.message);
            cx.note(warning).await;
            None
        }
    }
}

/// The credentials of every known registry, for builds, whose Dockerfile may draw from any of them.
/// A helper that fails is left out: it may not be needed.
pub async fn all(cx: &Context) -> HashMap<String, DockerCredentials> {
    let store = Store::load(cx).await;
    let mut all = HashMap::new();
    for registry in store.registries().await {
        if let Ok(Some(found)) = store.credentials(&registry).await {
            all.insert(registry, found);
        }
    }
    all
}

/// A client for requests with credentials. bollard encodes them with the standard Base64 alphabet,
/// but engines decode the URL-safe one, and Docker drops without an error what it cannot decode.
pub fn client(docker: &Docker) -> Docker {
    super::requests::modified(docker, |mut request| {
        for name in ["X-Registry-Auth", "X-Registry-Config"] {
            if let Some(value) = request.headers_mut().get_mut(name)
                && let Ok(standard) = value.to_str()
                && let Ok(url_safe) = standard.replace('+', "-").replace('/', "_").parse()
            {
                *value = url_safe;
                value.set_sensitive(true);
            }
        }
        request
    })
}

impl Store {
    async fn load(cx: &Context) -> Self {
        let directory = Surroundings::real().docker_config();
        let config = ClientConfig::load(directory.as_deref());
        if let Some(problem) = config.problem {
            cx.note(format!("warning: {problem}")).await;
        }
        let variable = (Surroundings::real().variable)("DOCKER_AUTH_CONFIG");
        let variable = variable.map_or(Ok(Value::Null), |it| serde_json::from_str(&it));
        if let Err(error) = &variable {
            cx.note(format!("warning: DOCKER_AUTH_CONFIG is ignored: {error}"))
                .await;
        }
        Self {
            file: config.root,
            variable: variable.unwrap_or_default(),
        }
    }

    async fn registries(&self) -> BTreeSet<String> {
        let mut stored = Value::Null;
        if let Some(helper) = text(&self.file, "credsStore")
            && let Ok(Some(listed)) = run_helper(helper, "list", "").await
        {
            stored = listed;
        }
        let maps = [
            field(&self.variable, "auths"),
            field(&self.file, "auths"),
            field(&self.file, "credHelpers"),
            &stored,
        ];
        let maps = maps.into_iter().filter_map(Value::as_object);
        maps.flat_map(|map| map.keys().cloned()).collect()
    }

    fn source(&self, registry: &str) -> Source<'_> {
        if let Some(found) = find_entry(&self.variable, registry) {
            return Source::Entry(found);
        }
        // An empty helper exempts its registry from `credsStore`.
        let helper = match field(&self.file, "credHelpers").get(registry) {
            Some(helper) => helper.as_str().filter(|it| !it.is_empty()),
            None => text(&self.file, "credsStore"),
        };
        match helper {
            Some(helper) => Source::Helper(helper),
            None => find_entry(&self.file, registry).map_or(Source::None, Source::Entry),
        }
    }

    async fn credentials(&self, registry: &str) -> Result<Option<DockerCredentials>> {
        let found = match self.source(registry) {
            Source::None => None,
            Source::Entry(entry) => Some(from_entry(entry)),
            Source::Helper(helper) => {
                let answer = run_helper(helper, "get", registry).await?;
                answer.as_ref().map(from_answer)
            }
        };
        let found = found.filter(|it| *it != DockerCredentials::default());
        Ok(found.map(|found| DockerCredentials {
            serveraddress: Some(registry.to_owned()),
            ..found
        }))
    }
}

/// The registry of an image, as Docker's configuration names it.
fn registry(image: &str) -> &str {
    match image.split_once('/') {
        Some((host, _)) if host.contains(['.', ':']) || host == "localhost" => match host {
            "docker.io" | "index.docker.io" => DOCKER_HUB,
            host => host,
        },
        _ => DOCKER_HUB,
    }
}

/// The entry of `auths` with this key, or else with a URL of the same host.
fn find_entry<'a>(config: &'a Value, registry: &str) -> Option<&'a Value> {
    fn host(name: &str) -> Option<&str> {
        let name = name.split_once("://").map_or(name, |(_, rest)| rest);
        name.split('/').next()
    }
    let auths = field(config, "auths").as_object()?;
    auths.get(registry).or_else(|| {
        let found = auths.iter().find(|(name, _)| host(name) == host(registry));
        found.map(|(_, entry)| entry)
    })
}

fn from_entry(entry: &Value) -> DockerCredentials {
    let get = |key| text(entry, key).map(String::from);
    let (username, password) = text(entry, "auth").and_then(decode_auth).unzip();
    DockerCredentials {
        username: username.or_else(|| get("username")),
        password: password.or_else(|| get("password")),
        identitytoken: get("identitytoken"),
        registrytoken: get("registrytoken"),
        ..DockerCredentials::default()
    }
}

/// User and password. The `base64` command wraps long values, so line breaks are skipped.
fn decode_auth(auth: &str) -> Option<(String, String)> {
    let auth = auth.replace(['\r', '\n', ' ', '='], "");
    let auth = auth.replace('-', "+").replace('_', "/");
    let pair = String::from_utf8(STANDARD_NO_PAD.decode(auth).ok()?).ok()?;
    let (user, password) = pair.split_once(':')?;
    Some((user.into(), password.trim_matches('\0').into()))
}

fn from_answer(answer: &Value) -> DockerCredentials {
    let secret = text(answer, "Secret").map(String::from);
    match text(answer, "Username") {
        // Helpers mark an identity token by this user name.
        Some("<token>") => DockerCredentials {
            identitytoken: secret,
            ..DockerCredentials::default()
        },
        username => DockerCredentials {
            username: username.map(String::from),
            password: secret,
            ..DockerCredentials::default()
        },
    }
}

/// The answer of `docker-credential-HELPER ACTION`; none if it does not know the registry.
async fn run_helper(helper: &str, action: &str, registry: &str) -> Result<Option<Value>> {
    let program = format!("docker-credential-{helper}");
    let failure = |reason: &str| Error::machine(format!("{program} {action} {registry}: {reason}"));
    let mut command = banquet_system::os::command(&program);
    command.arg(action);
    let collected = process::Collect::default();
    let status = process::run(command, &Stdin::bytes(registry), &collected).await;
    let status = status.map_err(|error| failure(&error.message))?;
    let (out, err) = collected.into_parts();
    if status.success() {
        let answer = serde_json::from_str(&out);
        return answer.map_err(|error| failure(&error.to_string()));
    }
    let output = format!("{out}{err}");
    if output.to_lowercase().contains("credentials not found") {
        return Ok(None);
    }
    Err(failure(output.trim()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn store(file: Value) -> Store {
        Store {
            file,
            variable: Value::Null,
        }
    }

    #[test]
    fn registries_of_images() {
        for (image, wanted) in [
            ("debian:12", DOCKER_HUB),
            ("team/app", DOCKER_HUB),
            ("docker.io/library/debian", DOCKER_HUB),
            ("r.test/app", "r.test"),
            ("localhost/app", "localhost"),
            ("host:5000/app", "host:5000"),
        ] {
            assert_eq!(registry(image), wanted, "{image}");
        }
    }

    #[test]
    fn sources_are_tried_in_the_order_of_the_docker_command() {
        let entry = json!({"auth": "dTpw"});
        let mut all = store(json!({
            "auths": {"https://r.test/v2/": entry},
            "credHelpers": {"h.test": "special", "r.test": ""},
            "credsStore": "desktop",
        }));
        assert_eq!(all.source("h.test"), Source::Helper("special"));
        assert_eq!(all.source("x.test"), Source::Helper("desktop"));
        assert_eq!(all.source("r.test"), Source::Entry(&entry));
        all.variable = json!({"auths": {"h.test": entry}});
        assert_eq!(all.source("h.test"), Source::Entry(&entry));
    }

    #[tokio::test]
    async fn empty_values_give_no_credentials() {
        for file in [
            json!({"credsStore": ""}),
            json!({"auths": null, "credHelpers": null}),
            json!({"auths": {"r.test": null}, "credHelpers": {"r.test": null}}),
            json!({"auths": {"r.test": {"auth": ""}}}),
        ] {
            assert_eq!(store(file).credentials("r.test").await.unwrap(), None);
        }
    }

    #[tokio::test]
    async fn user_and_password_from_the_file() {
        let store = store(json!({"auths": {"r.test": {"Auth": "dXNlcjpw\nYTpzcw=="}}}));
        let found = store.credentials("r.test").await.unwrap().unwrap();
        assert_eq!(found.username.as_deref(), Some("user"));
        assert_eq!(found.password.as_deref(), Some("pa:ss"));
        assert_eq!(found.serveraddress.as_deref(), Some("r.test"));
    }

    #[tokio::test]
    async fn a_helper_that_is_not_installed_is_named() {
        let store = store(json!({"credHelpers": {"h.test": "banquet-missing"}}));
        let error = store.credentials("h.test").await.unwrap_err();
        assert!(error.message.contains("docker-credential-banquet-missing"));
    }
}
