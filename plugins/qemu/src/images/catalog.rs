//! Where distributions publish their cloud images.

use std::time::Duration;

use banquet_sdk::{Context, Error, Result};
use banquet_sdk_tools::provider::cloud::platform::{Family, Platform};
use serde::{Deserialize, Serialize};

use super::cache::{self, DAY};
use super::checksum::{Checksum, parse_list};
use super::download::{fetch_text, to_cache};
use crate::settings::Architecture;
use crate::store::files::{age, digest, read_json, touch, write_json};

/// How long an image is used before the server is asked for a newer one.
const FRESH: Duration = Duration::from_secs(7 * DAY.as_secs());
const DEBIAN: [(&str, &str); 4] = [
    ("11", "bullseye"),
    ("12", "bookworm"),
    ("13", "trixie"),
    ("14", "forky"),
];
const UBUNTU: [(&str, &str); 4] = [
    ("20.04", "focal"),
    ("22.04", "jammy"),
    ("24.04", "noble"),
    ("26.04", "resolute"),
];

/// The latest image of one release.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Release {
    /// URLs that end with a slash. The first that exists counts.
    directories: Vec<String>,
    /// The list of checksums. None if only the listing of the directory has its name.
    list: Option<String>,
    /// The start and the end of the image's name.
    name: (String, String),
}

/// The image that was last downloaded for a release.
#[derive(Serialize, Deserialize)]
struct Latest {
    file: String,
}

impl Release {
    /// None if the name is not that of a known distribution with a version.
    pub fn of_platform(
        platform: &str,
        architecture: Architecture,
        mirror: Option<&str>,
    ) -> Option<Self> {
        let platform = Platform::of_name(&platform.replace("centos-stream", "centos"))?;
        let version = platform
            .version
            .filter(|it| it.chars().all(|c| c.is_ascii_digit() || c == '.'))?;
        let major = version.split('.').next()?;
        let (rpm, deb) = (architecture.name(), architecture.debian_name());
        let code_name = |table: [(&str, &'static str); 4]| {
            table.iter().find(|it| it.0 == version).map(|it| it.1)
        };
        let (host, directory, name, list) = match platform.family {
            Family::Debian => (
                "cloud.debian.org",
                format!("images/cloud/{}/latest", code_name(DEBIAN)?),
                format!("debian-{major}-genericcloud-{deb}.qcow2"),
                "SHA512SUMS".to_owned(),
            ),
            Family::Ubuntu => (
                "cloud-images.ubuntu.com",
                format!("releases/{}/release", code_name(UBUNTU).unwrap_or(&version)),
                format!("ubuntu-{version}-server-cloudimg-{deb}.img"),
                "SHA256SUMS".to_owned(),
            ),
            Family::Alma => (
                "repo.almalinux.org",
                format!("almalinux/{major}/cloud/{rpm}/images"),
                format!("AlmaLinux-{major}-GenericCloud-latest.{rpm}.qcow2"),
                "CHECKSUM".to_owned(),
            ),
            Family::Rocky => {
                let name = format!("Rocky-{major}-GenericCloud-Base.latest.{rpm}.qcow2");
                let (directory, list) = (
                    format!("pub/rocky/{major}/images/{rpm}"),
                    format!("{name}.CHECKSUM"),
                );
                ("dl.rockylinux.org", directory, name, list)
            }
            Family::Centos if major.parse::<u32>().ok()? >= 9 => {
                let name = format!("CentOS-Stream-GenericCloud-{major}-latest.{rpm}.qcow2");
                let (directory, list) = (
                    format!("centos/{major}-stream/{rpm}/images"),
                    format!("{name}.SHA256SUM"),
                );
                ("cloud.centos.org", directory, name, list)
            }
            Family::Fedora => return Some(Self::of_fedora(major, rpm, mirror)),
            _ => return None,
        };
        Some(Self {
            directories: vec![url(host, &directory, mirror)],
            list: Some(list),
            name: (name, String::new()),
        })
    }

    /// Fedora's names have a build number, and old releases move to the archive.
    fn of_fedora(major: &str, architecture: &str, mirror: Option<&str>) -> Self {
        let directory = |top: &str| {
            let path = format!("{top}/fedora/linux/releases/{major}/Cloud/{architecture}/images");
            url("dl.fedoraproject.org", &path, mirror)
        };
        Self {
            directories: vec![directory("pub"), directory("pub/archive")],
            list: None,
            name: ("Fedora-Cloud-Base-Generic".into(), ".qcow2".into()),
        }
    }

    /// The name in the cache of the image that was last downloaded.
    pub fn cached_name(&self, cx: &Context) -> Option<String> {
        let latest: Latest = read_json(&self.latest_file(cx).ok()?).ok()??;
        let path = cache::directory(cx, "images").ok()?.join(&latest.file);
        path.exists().then_some(latest.file)
    }

    fn latest_file(&self, cx: &Context) -> Result<std::path::PathBuf> {
        Ok(cache::directory(cx, "releases")?.join(format!("{}.json", digest(self, 16))))
    }

    /// Downloads the image unless the cache has a fresh one. Without a network, an old one will do.
    pub async fn fetch(&self, cx: &Context) -> Result<std::path::PathBuf> {
        let latest_file = self.latest_file(cx)?;
        let images = cache::directory(cx, "images")?;
        let cached = self.cached_name(cx).map(|name| images.join(name));
        cached.as_deref().inspect(|path| touch(path));
        if let Some(cached) = cached.clone().filter(|_| age(&latest_file) < Some(FRESH)) {
            return Ok(cached);
        }
        let downloading = async {
            let (url, checksum) = self.locate().await?;
            to_cache(cx, &url, &checksum).await
        };
        match (downloading.await, cached) {
            (Ok(path), _) => {
                let file = path
                    .file_name()
                    .unwrap_or_default()
                    .to_string_lossy()
                    .into();
                write_json(&latest_file, &Latest { file })?;
                Ok(path)
            }
            (Err(error), Some(cached)) if !cx.cancel.is_cancelled() => {
                cx.note(format!(
                    "using the cached image, which may be outdated: {error}"
                ))
                .await;
                Ok(cached)
            }
            (Err(error), _) => {
                Err(error.hint("`mirror` names another server, and `image` a file."))
            }
        }
    }

    async fn locate(&self) -> Result<(String, Checksum)> {
        let mut first_error = None;
        for directory in &self.directories {
            match self.locate_in(directory).await {
                Ok(found) => return Ok(found),
                Err(error) => drop(first_error.get_or_insert(error)),
            }
        }
        Err(first_error.unwrap_or_else(|| Error::machine("the release has no directory")))
    }

    async fn locate_in(&self, directory: &str) -> Result<(String, Checksum)> {
        let list = match &self.list {
            Some(list) => list.clone(),
            None => {
                let listing = fetch_text(directory).await?;
                let mut words = listing.split(['"', '<', '>', '/']);
                let list = words
                    .find(|it| it.ends_with("-CHECKSUM"))
                    .map(str::to_owned);
                list.ok_or_else(|| Error::machine("the server lists no file of checksums"))?
            }
        };
        let text = fetch_text(&format!("{directory}{list}")).await?;
        let (start, end) = &self.name;
        let is_image = |name: &str| {
            name == start || (!end.is_empty() && name.starts_with(start) && name.ends_with(end))
        };
        let found = parse_list(&text).find(|(name, _)| is_image(name));
        let (name, checksum) =
            found.ok_or_else(|| Error::machine(format!("{list} has no checksum of {start}")))?;
        Ok((format!("{directory}{name}"), checksum))
    }
}

fn url(host: &str, directory: &str, mirror: Option<&str>) -> String {
    match mirror {
        Some(mirror) => format!("{}/{directory}/", mirror.trim_end_matches('/')),
        None => format!("https://{host}/{directory}/"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn platform_names_lead_to_the_images_of_their_distributions() {
        for (platform, expected) in [
            (
                "debian-12.5",
                "cloud.debian.org/images/cloud/bookworm/latest/debian-12-genericcloud-arm64.qcow2",
            ),
            (
                "ubuntu-24.04",
                "cloud-images.ubuntu.com/releases/noble/release/ubuntu-24.04-server-cloudimg-arm64.img",
            ),
            (
                "almalinux-9",
                "repo.almalinux.org/almalinux/9/cloud/aarch64/images/AlmaLinux-9-GenericCloud-latest.aarch64.qcow2",
            ),
            (
                "rockylinux-10",
                "dl.rockylinux.org/pub/rocky/10/images/aarch64/Rocky-10-GenericCloud-Base.latest.aarch64.qcow2",
            ),
            (
                "centos-stream-9",
                "cloud.centos.org/centos/9-stream/aarch64/images/CentOS-Stream-GenericCloud-9-latest.aarch64.qcow2",
            ),
            (
                "fedora-43-arm64",
                "dl.fedoraproject.org/pub/fedora/linux/releases/43/Cloud/aarch64/images/Fedora-Cloud-Base-Generic",
            ),
        ] {
            let release = Release::of_platform(platform, Architecture::Arm, None).unwrap();
            let url = format!("{}{}", release.directories[0], release.name.0);
            assert_eq!(url, format!("https://{expected}"));
        }
    }

    #[test]
    fn other_names_have_no_image() {
        for platform in [
            "debian",
            "debian-7",
            "centos-7",
            "windows-2022",
            "ubuntu-24.04/..",
            "host",
        ] {
            assert_eq!(
                Release::of_platform(platform, Architecture::X86, None),
                None,
                "{platform}"
            );
        }
    }
}
