//! The files that the settings name, and their copies in the cache. A machine never reads the user's
//! own file, which may be rebuilt while it runs.

use std::path::{Path, PathBuf};

use banquet_sdk::{Context, Error, Result};
use banquet_system::files::{locate, remove_if_exists};
use banquet_system::process;

use super::cache::{get_or_fill, local_name};
use super::catalog::Release;
use super::checksum::Checksum;
use super::download::{is_url, parse_url, to_cache};
use super::format::{Format, Header, read_header};
use crate::programs::Programs;
use crate::settings::{Architecture, Settings};
use crate::store::files::copy;

/// Exit codes of `qemu-img check` for an image that can be used: no error, or only wasted space.
const USABLE: [i32; 2] = [0, 3];

enum Source {
    Release(Release),
    Url(String, Checksum),
    File(PathBuf, Option<Checksum>),
}

/// The files of a new machine, as the settings name them.
pub struct Sources {
    image: Option<Source>,
    kernel: Option<PathBuf>,
    initrd: Option<PathBuf>,
    firmware: Option<Firmware>,
}

enum Firmware {
    Installed,
    File(PathBuf),
}

/// The files of a new machine, in the cache.
pub struct BootFiles {
    pub image: Option<(PathBuf, Header)>,
    pub kernel: Option<PathBuf>,
    pub initrd: Option<PathBuf>,
    pub firmware: Option<PathBuf>,
    /// Whether the image is that of a known distribution.
    pub is_distribution: bool,
}

impl Sources {
    /// Checks the settings, and reads no file.
    pub fn of(cx: &Context, settings: &Settings) -> Result<Self> {
        let path = |text: &String| locate(text, &cx.root);
        let needs_uefi =
            settings.architecture(cx) == Architecture::Arm && settings.kernel.is_none();
        Ok(Self {
            image: image_source(cx, settings)?,
            kernel: settings.kernel.as_ref().map(path),
            initrd: settings.initrd.as_ref().map(path),
            firmware: match settings.firmware.as_deref() {
                Some("bios") => None,
                Some("uefi") => Some(Firmware::Installed),
                Some(file) => Some(Firmware::File(locate(file, &cx.root))),
                None => needs_uefi.then_some(Firmware::Installed),
            },
        })
    }

    pub fn needs_installed_firmware(&self) -> bool {
        matches!(self.firmware, Some(Firmware::Installed))
    }

    /// The user's own files, each with its key.
    pub fn local_files(&self) -> impl Iterator<Item = (&'static str, &Path)> {
        let image = match &self.image {
            Some(Source::File(path, _)) => Some(path),
            _ => None,
        };
        let firmware = match &self.firmware {
            Some(Firmware::File(path)) => Some(path),
            _ => None,
        };
        let (kernel, initrd) = (self.kernel.as_ref(), self.initrd.as_ref());
        let files = [
            ("image", image),
            ("kernel", kernel),
            ("initrd", initrd),
            ("firmware", firmware),
        ];
        files
            .into_iter()
            .filter_map(|(key, path)| Some((key, path?.as_path())))
    }

    /// Fails if one of the user's files is missing, or if its image cannot be used.
    pub fn check_files(&self) -> Result<()> {
        for (key, path) in self.local_files() {
            if !path.is_file() {
                let message = format!("{}: no such file", path.display());
                let hint = match key {
                    "firmware" => "Write `bios`, `uefi`, or the path of a UEFI firmware.",
                    _ => "Relative paths count from the directory of the configuration.",
                };
                return Err(Error::missing(format!("/{key}"), message).hint(hint));
            }
            if key == "image" {
                self.check_header(path, &path.to_string_lossy())?;
            }
        }
        Ok(())
    }

    /// A text that changes when a new machine would get other files.
    pub fn version(&self, cx: &Context) -> String {
        let files = self.local_files();
        let mut names: Vec<_> = files
            .filter_map(|(_, path)| local_name(path, "").ok())
            .collect();
        if let Some(Source::Release(release)) = &self.image {
            names.extend(release.cached_name(cx));
        }
        names.join(" ")
    }

    pub async fn fetch(&self, cx: &Context, programs: &Programs) -> Result<BootFiles> {
        self.check_files()?;
        let firmware = match &self.firmware {
            Some(Firmware::Installed) => Some(programs.find_uefi()?),
            Some(Firmware::File(path)) => Some(path.clone()),
            None => None,
        };
        Ok(BootFiles {
            image: self.fetch_image(cx, programs).await?,
            kernel: copy_to_cache(cx, self.kernel.as_deref()).await?,
            initrd: copy_to_cache(cx, self.initrd.as_deref()).await?,
            firmware: copy_to_cache(cx, firmware.as_deref()).await?,
            is_distribution: matches!(self.image, Some(Source::Release(_))),
        })
    }

    async fn fetch_image(
        &self,
        cx: &Context,
        programs: &Programs,
    ) -> Result<Option<(PathBuf, Header)>> {
        let (path, origin) = match &self.image {
            None => return Ok(None),
            Some(Source::Release(release)) => {
                (release.fetch(cx).await?, cx.identity.platform.clone())
            }
            Some(Source::Url(url, checksum)) => (
                to_cache(cx, url, checksum).await?,
                "that was downloaded".into(),
            ),
            Some(Source::File(path, checksum)) => {
                let cached = self
                    .import_image(cx, programs, path, checksum.as_ref())
                    .await?;
                (cached, path.display().to_string())
            }
        };
        let header = self.check_header(&path, &origin)?;
        Ok(Some((path, header)))
    }

    async fn import_image(
        &self,
        cx: &Context,
        programs: &Programs,
        path: &Path,
        checksum: Option<&Checksum>,
    ) -> Result<PathBuf> {
        let origin = path.to_string_lossy();
        let name = local_name(path, checksum.map_or("image", Checksum::as_str))?;
        let fill = async |part: &Path| {
            cx.note(format!("copying {origin} to the cache")).await;
            let checking = async {
                copy(path, part).await?;
                if let Some(checksum) = checksum {
                    let verified = checksum.verify(part, &origin).await;
                    verified.map_err(|error| Error::config("/sha256", error.message))?;
                }
                let header = self.check_header(part, &origin)?;
                check_clusters(programs, part, header, &origin).await
            };
            checking.await.inspect_err(|_| drop(remove_if_exists(part)))
        };
        get_or_fill(cx, &name, fill).await
    }

    fn check_header(&self, path: &Path, origin: &str) -> Result<Header> {
        let refuse = |why: &str| Error::config("/image", format!("the image {origin} {why}"));
        let header = read_header(path).map_err(|why| refuse(&why))?;
        if header.has_backing_file {
            return Err(refuse(
                "names a backing file, which could expose files of the workstation",
            )
            .hint("If you trust it, merge both with `qemu-img convert -O qcow2`."));
        }
        if !header.has_boot_sector && self.kernel.is_none() {
            return Err(refuse(
                "is neither qcow2 nor a raw disk with a partition table",
            ));
        }
        Ok(header)
    }
}

impl BootFiles {
    /// The files with their names in the directory of a machine.
    pub fn by_name(&self) -> impl Iterator<Item = (&'static str, &Path)> {
        let image = self.image.as_ref().map(|it| &it.0);
        let paths = [
            image,
            self.kernel.as_ref(),
            self.initrd.as_ref(),
            self.firmware.as_ref(),
        ];
        let named = BOOT_FILES.into_iter().zip(paths);
        named.filter_map(|(name, path)| Some((name, path?.as_path())))
    }
}

/// The files of a machine that never change.
pub const BOOT_FILES: [&str; 4] = ["base", "kernel", "initrd", "firmware"];

fn image_source(cx: &Context, settings: &Settings) -> Result<Option<Source>> {
    let parse = |text| {
        Checksum::parse(text)
            .ok_or_else(|| Error::config("/sha256", "`sha256` must be 64 hexadecimal digits"))
    };
    let checksum = settings
        .sha256
        .as_ref()
        .map(|it| parse(&it.0))
        .transpose()?;
    for (key, url) in [
        ("mirror", settings.mirror.as_deref()),
        ("image", settings.image.as_deref().filter(|it| is_url(it))),
    ] {
        let parsed = url.map(parse_url).transpose();
        parsed.map_err(|why| Error::config(format!("/{key}"), format!("`{key}`: {why}")))?;
    }
    match (&settings.image, checksum) {
        (Some(url), Some(checksum)) if is_url(url) => Ok(Some(Source::Url(url.clone(), checksum))),
        (Some(url), None) if is_url(url) => Err(Error::config(
            "/image",
            "the URL of an image needs `sha256`",
        )
        .hint("Write the checksum that its publisher gives beside `image`.")),
        (Some(path), checksum) => Ok(Some(Source::File(locate(path, &cx.root), checksum))),
        (None, Some(_)) => Err(Error::config(
            "/sha256",
            "`sha256` has no effect without `image`",
        )),
        (None, None) if settings.kernel.is_some() => Ok(None),
        (None, None) => {
            let (platform, mirror) = (&cx.identity.platform, settings.mirror.as_deref());
            let release = Release::of_platform(platform, settings.architecture(cx), mirror);
            release.map(|it| Some(Source::Release(it))).ok_or_else(|| {
                Error::config(
                    "/image",
                    format!("no image is known for the platform {platform}"),
                )
                .hint(
                    "Set `image` or `kernel`, or name the platform like debian-13, ubuntu-24.04, \
                     fedora-43, almalinux-9, rockylinux-9 or centos-stream-10.",
                )
            })
        }
    }
}

async fn copy_to_cache(cx: &Context, path: Option<&Path>) -> Result<Option<PathBuf>> {
    let Some(path) = path else { return Ok(None) };
    let fill = async |part: &Path| {
        copy(path, part)
            .await
            .inspect_err(|_| drop(remove_if_exists(part)))
    };
    get_or_fill(cx, &local_name(path, "")?, fill)
        .await
        .map(Some)
}

/// Finds an image that was cut off or overwritten, which would otherwise fail somewhere in the guest.
async fn check_clusters(
    programs: &Programs,
    path: &Path,
    header: Header,
    origin: &str,
) -> Result<()> {
    if header.format != Format::Qcow2 {
        return Ok(());
    }
    let mut command = programs.qemu_img();
    command.args(["check", "-f", "qcow2"]).arg(path);
    match process::capture(command).await {
        Err(error) if error.exit_code.is_some_and(|code| !USABLE.contains(&code)) => {
            let first_line = error.message.lines().next().unwrap_or_default();
            Err(Error::config(
                "/image",
                format!("the image {origin} is damaged: {first_line}"),
            ))
        }
        Err(error) if error.exit_code.is_none() => Err(error),
        _ => Ok(()),
    }
}
