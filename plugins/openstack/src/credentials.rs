//! Who logs in where: from the section, above clouds.yaml or the variables `OS_*`.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::{Path, PathBuf};

use banquet_sdk::lenient::Text;
use banquet_sdk::{Error, Result, Section};
use banquet_sdk_tools::provider::http::Tls;
use banquet_system::outside::file::read_from;
use banquet_system::text;
use banquet_yaml::Dialect;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};

/// The largest clouds.yaml, in bytes.
const MAX_FILE_SIZE: u64 = 4 << 20;

#[derive(Deserialize, JsonSchema)]
#[expect(
    dead_code,
    reason = "it checks and documents keys, which are then read by their names"
)]
pub struct Keys {
    /// The entry of clouds.yaml; default: `OS_CLOUD`.
    cloud: Option<Text>,
    /// The same as `cloud`.
    openstack_cloud: Option<Text>,
    /// The address of keystone.
    openstack_auth_url: Option<Text>,
    /// The name of the user.
    openstack_username: Option<Text>,
    /// The id of the user, in place of the name.
    openstack_userid: Option<Text>,
    /// The password of the user.
    openstack_api_key: Option<Text>,
    /// The name of the project.
    openstack_project_name: Option<Text>,
    /// The same as `openstack_project_name`.
    openstack_tenant: Option<Text>,
    /// The id of the project, in place of the name.
    openstack_project_id: Option<Text>,
    /// The domain of the user and of the project; default: the one with the id `default`.
    openstack_domain_name: Option<Text>,
    /// The id of that domain.
    openstack_domain_id: Option<Text>,
    /// The domain of the user.
    openstack_user_domain: Option<Text>,
    /// The id of the domain of the user.
    openstack_user_domain_id: Option<Text>,
    /// The domain of the project.
    openstack_project_domain: Option<Text>,
    /// The id of the domain of the project.
    openstack_project_domain_id: Option<Text>,
    /// An application credential, in place of user and project.
    openstack_application_credential_id: Option<Text>,
    /// The secret of the application credential.
    openstack_application_credential_secret: Option<Text>,
    /// The region; needed if there are several.
    openstack_region: Option<Text>,
    /// Which addresses of the catalogue are used: `public` (default), `internal` or `admin`.
    openstack_interface: Option<Text>,
    /// The same as `openstack_interface`.
    openstack_endpoint_type: Option<Text>,
    /// Without effect: the version is 3.
    openstack_identity_api_version: Option<Text>,
    /// A file with the trusted certificate authorities; default: the system's.
    ssl_ca_file: Option<Text>,
    /// Whether any certificate is accepted.
    disable_ssl_validation: Option<bool>,
}

/// Values by their names in clouds.yaml (`auth_url`). Has secrets, and therefore no `Debug`.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub struct Credentials(BTreeMap<String, String>);

impl Credentials {
    /// `root` is the directory of the project.
    pub fn find(
        section: &Section,
        root: &Path,
        variables: &BTreeMap<String, String>,
    ) -> Result<Self> {
        let mut own = Self::default();
        for (key, value) in &section.values {
            if matches!(
                key.as_str(),
                "cloud" | "ssl_ca_file" | "disable_ssl_validation"
            ) || key.starts_with("openstack_")
            {
                own.set(key.trim_start_matches("openstack_"), value);
            }
        }
        let mut all = Self::default();
        for (name, value) in variables {
            if let Some(key) = name.strip_prefix("OS_") {
                all.set(&key.to_lowercase(), &json!(value));
            }
        }
        // The password of one cloud must not go to another one.
        if let Some(cloud) = own.get("cloud").or(all.get("cloud")) {
            all = Self::of_cloud(cloud, root, variables)?;
        }
        for (name, replaced) in [
            ("username", "user_id"),
            ("username", "application_credential_id"),
            ("project_name", "project_id"),
        ] {
            if own.get(name).is_some() {
                all.0.remove(replaced);
            }
        }
        all.0.extend(own.0);
        Ok(all)
    }

    fn of_cloud(cloud: &str, root: &Path, variables: &BTreeMap<String, String>) -> Result<Self> {
        let path = |name| variables.get(name).map(PathBuf::from);
        let config = path("XDG_CONFIG_HOME").or_else(|| Some(path("HOME")?.join(".config")));
        let places = [
            Some(root.into()),
            config.map(|it| it.join("openstack")),
            Some("/etc/openstack".into()),
        ];
        let read = |stem: &str, named: Option<PathBuf>| {
            let mut usual = places
                .iter()
                .flatten()
                .flat_map(|it| ["yaml", "yml"].map(|end| it.join(stem).with_extension(end)));
            let file = named.or_else(|| usual.find(|it| it.is_file()));
            file.map_or(Ok(Value::Null), |file| read_file(&file))
        };
        let mut all = Self::default();
        for (stem, variable) in [
            ("clouds", "OS_CLIENT_CONFIG_FILE"),
            ("secure", "OS_CLIENT_SECURE_FILE"),
        ] {
            all.set_entry(&read(stem, path(variable))?["clouds"][cloud]);
        }
        // `cloud` is the old name of the key `profile`.
        if let Some(name) = all.get("profile").or(all.get("cloud")) {
            let mut profile = Self::default();
            profile.set_entry(&read("clouds-public", None)?["public-clouds"][name]);
            profile.0.extend(all.0);
            all = profile;
        }
        if all.0.is_empty() {
            return Err(Error::config("/cloud", format!("no clouds.yaml has the cloud {cloud:?}"))
                .hint("The first file counts: OS_CLIENT_CONFIG_FILE, in the project, in ~/.config/openstack, in /etc/openstack."));
        }
        Ok(all)
    }

    /// Takes the values of one cloud of a file.
    fn set_entry(&mut self, entry: &Value) {
        let maps = [entry, &entry["auth"]]
            .into_iter()
            .filter_map(Value::as_object);
        // Sorted, so that the order in the file does not decide between two names of one key.
        for (key, value) in maps.flat_map(BTreeMap::from_iter) {
            if value.is_string() || value.is_boolean() {
                self.set(&key.replace('-', "_"), value);
            }
        }
    }

    fn set(&mut self, key: &str, value: &Value) {
        let key = match key {
            "api_key" => "password",
            "userid" => "user_id",
            "tenant" | "tenant_name" => "project_name",
            "tenant_id" => "project_id",
            "user_domain" => "user_domain_name",
            "project_domain" => "project_domain_name",
            "region" => "region_name",
            "endpoint_type" => "interface",
            "ssl_ca_file" => "cacert",
            "disable_ssl_validation" => "insecure",
            key => key,
        };
        if let Ok(Text(text)) = Text::deserialize(value)
            && !text.is_empty()
        {
            self.0.insert(key.into(), text);
        }
    }

    pub fn get(&self, key: &str) -> Option<&str> {
        self.0.get(key).map(String::as_str)
    }

    fn need(&self, key: &str) -> Result<&str> {
        self.get(key).ok_or_else(|| {
            Error::config(
                "/name",
                format!("the credentials of OpenStack have no {key}"),
            )
            .hint(format!(
                "Name an entry of clouds.yaml with `cloud` or OS_CLOUD, or set OS_{} and the \
                 other variables of your openrc file.",
                key.to_uppercase()
            ))
        })
    }

    /// The URL that issues tokens.
    pub fn login_url(&self) -> Result<String> {
        let ends = ["/", "/tokens", "/auth", "/v3", "/v2.0"];
        let base = ends
            .into_iter()
            .fold(self.need("auth_url")?, str::trim_end_matches);
        Ok(format!("{base}/v3/auth/tokens"))
    }

    /// The body of the request for a token.
    pub fn login(&self) -> Result<Value> {
        if let Some(id) = self.get("application_credential_id") {
            // It has its own project: keystone refuses a scope.
            let credential =
                json!({"id": id, "secret": self.need("application_credential_secret")?});
            return Ok(
                json!({"auth": {"identity": {"methods": ["application_credential"], "application_credential": credential}}}),
            );
        }
        let mut user = self.reference("user", "username")?;
        user["password"] = self.need("password")?.into();
        let identity = json!({"methods": ["password"], "password": {"user": user}});
        let project = self.reference("project", "project_name")?;
        Ok(json!({"auth": {"identity": identity, "scope": {"project": project}}}))
    }

    /// A user or a project, by its id or by its name and domain.
    fn reference(&self, kind: &str, name: &str) -> Result<Value> {
        if let Some(id) = self.get(&format!("{kind}_id")) {
            return Ok(json!({"id": id}));
        }
        let domain = |key: &str| {
            ["id", "name"]
                .into_iter()
                .find_map(|by| Some(json!({by: self.get(&format!("{key}_{by}"))?})))
        };
        let domain = domain(&format!("{kind}_domain")).or_else(|| domain("domain"));
        Ok(json!({"name": self.need(name)?, "domain": domain.unwrap_or(json!({"id": "default"}))}))
    }

    pub fn tls(&self, root: &Path) -> Tls {
        let file = |key| self.get(key).map(|path| root.join(path));
        let mut tls = Tls::default();
        tls.insecure = self
            .get("insecure")
            .is_some_and(|it| it.eq_ignore_ascii_case("true"))
            || self.get("verify") == Some("false");
        tls.authorities = file("cacert");
        tls.client = file("cert").zip(file("key"));
        tls
    }

    /// `text` without the secrets: keystone quotes a request that it cannot read.
    pub fn mask(&self, text: String) -> String {
        let secrets = ["password", "application_credential_secret"]
            .into_iter()
            .filter_map(|key| self.get(key));
        secrets.fold(text, |text, secret| text.replace(secret, "******"))
    }
}

/// The file has passwords, so an error shows no part of it.
fn read_file(path: &Path) -> Result<Value> {
    let wrong = |why: String| Error::config("/cloud", format!("{}: {why}", path.display()));
    let bytes = File::open(path)
        .and_then(|file| read_from(&file, MAX_FILE_SIZE))
        .map_err(|error| wrong(error.to_string()))?;
    let text = text::decode(&bytes).map_err(|invalid| wrong(invalid.to_string()))?;
    banquet_yaml::from_str(&text, Dialect::Openstack).map_err(|error| wrong(error.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn find(section: Value, files: &[(&str, &str)]) -> Result<Credentials> {
        let files = files.iter().map(|(name, text)| (*name, text.as_bytes()));
        find_in_bytes(section, &Vec::from_iter(files))
    }

    fn find_in_bytes(section: Value, files: &[(&str, &[u8])]) -> Result<Credentials> {
        let root = tempfile::tempdir().unwrap();
        for (name, text) in files {
            std::fs::write(root.path().join(name), text).unwrap();
        }
        let variables = [
            ("OS_AUTH_URL", "http://a/v3/"),
            ("OS_USERNAME", "me"),
            ("OS_PASSWORD", "pw"),
            ("OS_PROJECT_ID", "1"),
        ];
        let variables = variables.map(|(name, value)| (name.into(), value.into()));
        Credentials::find(
            &banquet_sdk_testing::settings(section),
            root.path(),
            &variables.into(),
        )
    }

    #[test]
    fn the_section_wins_over_variables() {
        let found = find(
            json!({"openstack_tenant": "mine", "openstack_domain_name": "d"}),
            &[],
        )
        .unwrap();
        assert_eq!(found.login_url().unwrap(), "http://a/v3/auth/tokens");
        assert_eq!(
            found.login().unwrap()["auth"]["scope"]["project"],
            json!({"name": "mine", "domain": {"name": "d"}})
        );
    }

    #[test]
    fn a_named_cloud_has_both_files_and_no_variables() {
        let clouds = (
            "clouds.yaml",
            "clouds: {b: {auth: {auth_url: 'http://b', username: u, project_id: 2}}}",
        );
        let secure = ("secure.yaml", "clouds: {b: {auth: {password: other}}}");
        assert_eq!(
            find(json!({"cloud": "b"}), &[clouds, secure])
                .unwrap()
                .get("password"),
            Some("other")
        );
        let error = find(json!({"cloud": "b"}), &[clouds])
            .unwrap()
            .login()
            .unwrap_err();
        assert!(error.message.ends_with("no password"), "{error}");
        assert!(find(json!({"cloud": "c"}), &[clouds]).is_err());
    }

    #[test]
    fn values_are_sent_as_written_in_every_encoding() {
        let id = "12345678901234567890123456789012";
        let clean = format!(
            "clouds:\n  b:\n    verify: no\n    auth:\n      username: yes\n      \
             password: 089123\n      project-id: {id}\n"
        );
        let windows = format!("\u{FEFF}{}", clean.replace('\n', "\r\n"));
        let utf16 = Vec::from_iter(windows.encode_utf16().flat_map(u16::to_le_bytes));
        for bytes in [clean.as_bytes(), windows.as_bytes(), &utf16[..]] {
            let found = find_in_bytes(json!({"cloud": "b"}), &[("clouds.yaml", bytes)]).unwrap();
            let auth = &found.login().unwrap()["auth"];
            let user = &auth["identity"]["password"]["user"];
            assert_eq!([&user["name"], &user["password"]], ["yes", "089123"]);
            assert_eq!(auth["scope"]["project"]["id"], id);
            assert!(found.tls(Path::new("/")).insecure);
        }
    }

    #[test]
    fn a_profile_gives_the_values_that_the_cloud_lacks() {
        let files = [
            ("clouds.yaml", "clouds: {b: {profile: p, region_name: own}}"),
            (
                "clouds-public.yaml",
                "public-clouds: {p: {region_name: other, auth: {auth_url: 'http://p'}}}",
            ),
        ];
        let found = find(json!({"cloud": "b"}), &files).unwrap();
        assert_eq!(found.get("auth_url"), Some("http://p"));
        assert_eq!(found.get("region_name"), Some("own"));
    }

    #[test]
    fn an_invalid_byte_is_not_shown() {
        let file = ("clouds.yaml", &b"a: b\npassword: caf\xE9"[..]);
        let error = find_in_bytes(json!({"cloud": "b"}), &[file]).err().unwrap();
        assert!(error.message.contains("line 2 is not UTF-8"), "{error}");
    }

    #[test]
    fn a_broken_file_is_not_quoted() {
        let error = find(
            json!({"cloud": "b"}),
            &[("clouds.yaml", "a: b\npassword: hush: x")],
        )
        .err()
        .unwrap();
        assert!(
            error
                .message
                .ends_with("clouds.yaml: line 2 is not valid YAML"),
            "{error}"
        );
    }
}
