//! Derives the URL of a provider's API from that of its repository, and the reverse. Both get the token,
//! so neither may default to a public service if the other names a private one.

use axum::http::Uri;
use serde::Deserialize;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Provider {
    Github,
    Gitlab,
}

/// `https://host:port` of an HTTP URL, without its user.
pub fn http_origin(url: &str) -> Option<String> {
    let url: Uri = url.parse().ok()?;
    let scheme = url
        .scheme_str()
        .filter(|it| matches!(*it, "http" | "https"))?;
    let port = url.port().map(|it| format!(":{it}")).unwrap_or_default();
    Some(format!(
        "{scheme}://{}{port}",
        url.host()?.to_ascii_lowercase()
    ))
}

/// The host of `ssh://git@host/path` or `git@host:path`. A local path has none.
fn remote_host(url: &str) -> Option<String> {
    let host = if url.contains("://") {
        let url = url
            .parse::<Uri>()
            .ok()
            .filter(|it| it.scheme_str() != Some("file"))?;
        url.host()?.to_owned()
    } else {
        let (login, _) = url
            .split_once(':')
            .filter(|(it, _)| it.len() > 1 && !it.contains('/'))?;
        login.rsplit('@').next()?.to_owned()
    };
    Some(host.to_ascii_lowercase())
}

impl Provider {
    fn api_path(self) -> &'static str {
        match self {
            Self::Github => "/api/v3",
            Self::Gitlab => "/api/v4",
        }
    }

    pub fn public_api(self) -> &'static str {
        match self {
            Self::Github => "https://api.github.com",
            Self::Gitlab => "https://gitlab.com/api/v4",
        }
    }

    /// `None` for a local repository.
    pub fn api_of(self, clone_url: &str, repository: &str) -> Option<String> {
        let host = remote_host(clone_url)?;
        Some(match (self, &*host) {
            (Self::Github, "github.com" | "www.github.com" | "ssh.github.com")
            | (Self::Gitlab, "gitlab.com" | "altssh.gitlab.com") => self.public_api().into(),
            (Self::Github, _) if host.ends_with(".ghe.com") => format!("https://api.{host}"),
            _ => {
                let site = http_origin(clone_url)
                    .map(|origin| origin + &path_before(clone_url, repository));
                site.unwrap_or_else(|| format!("https://{host}")) + self.api_path()
            }
        })
    }

    pub fn clone_url_of(self, api_url: &str, repository: &str) -> String {
        let mut origin = http_origin(api_url).unwrap_or_default();
        if origin.ends_with("://api.github.com") || origin.ends_with(".ghe.com") {
            origin = origin.replacen("://api.", "://", 1);
        }
        format!(
            "{origin}{}/{repository}.git",
            path_before(api_url, self.api_path())
        )
    }
}

/// GitLab can be installed below a path, as in `https://example.com/gitlab/acme/shop.git`.
fn path_before(url: &str, end: &str) -> String {
    let url: Uri = url.parse().unwrap_or_default();
    let path = url.path().trim_end_matches('/').trim_end_matches(".git");
    path.strip_suffix(end)
        .unwrap_or_default()
        .trim_end_matches('/')
        .into()
}

#[cfg(test)]
mod tests {
    use super::Provider::{Github, Gitlab};

    #[test]
    fn each_url_follows_from_the_other() {
        for (provider, site, api) in [
            (Github, "https://github.com", "https://api.github.com"),
            (Github, "https://acme.ghe.com", "https://api.acme.ghe.com"),
            (
                Github,
                "https://api.example.com",
                "https://api.example.com/api/v3",
            ),
            (
                Github,
                "http://github.com.example:81",
                "http://github.com.example:81/api/v3",
            ),
            (Gitlab, "https://gitlab.com", "https://gitlab.com/api/v4"),
            (
                Gitlab,
                "https://example.com/git",
                "https://example.com/git/api/v4",
            ),
        ] {
            let clone_url = format!("{site}/a/b.git");
            assert_eq!(provider.api_of(&clone_url, "a/b").as_deref(), Some(api));
            assert_eq!(provider.clone_url_of(api, "a/b"), clone_url);
        }
    }

    #[test]
    fn ssh_names_a_host_and_a_path_does_not() {
        let private = Some("https://example.com/api/v3");
        for (url, api) in [
            ("git@github.com:a/b.git", Some("https://api.github.com")),
            ("git@example.com:a/b.git", private),
            ("ssh://git@example.com:2222/a/b.git", private),
            ("https://github.com:x@example.com/a/b", private),
            ("/srv/a:b.git", None),
            ("C:\\git\\b", None),
            ("file:///srv/b.git", None),
        ] {
            assert_eq!(Github.api_of(url, "a/b").as_deref(), api, "{url}");
        }
    }
}
