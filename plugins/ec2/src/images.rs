//! The image of an instance: the one that is named, or the best of those that a search finds.

use std::time::SystemTime;

use aws_sdk_ec2::primitives::{DateTime, DateTimeFormat};
use aws_sdk_ec2::types::{BootModeValues, Image, ImageState};
use banquet_sdk::{Error, Result};
use banquet_sdk_tools::provider::cloud::platform::{Family, Platform};

use crate::client::Account;
use crate::errors::{Cause, Refusal};
use crate::settings::Settings;
use crate::tags::filter;

/// Parts of the names of images that are not releases.
const PREVIEWS: [&str; 4] = ["beta", "prerelease", "rawhide", "-eln-"];

/// What the rest must know of an image.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Chosen {
    pub id: String,
    /// The platform that its name suggests.
    pub platform: Option<Platform>,
    /// The types to try if none is named.
    pub default_types: &'static [&'static str],
}

impl Chosen {
    pub fn is_windows(&self) -> bool {
        let platform = self.platform.as_ref();
        platform.is_some_and(|it| it.family == Family::Windows)
    }

    fn of(image: &Image) -> Self {
        Self {
            id: image.image_id().unwrap_or_default().into(),
            platform: platform(image),
            default_types: default_types(image),
        }
    }
}

/// The smallest types that can run the image. The free tier of new accounts has t3 but not t2. A few
/// old zones have only t2, which cannot boot with UEFI. t3 needs the network driver ENA.
fn default_types(image: &Image) -> &'static [&'static str] {
    let virtualization = image.virtualization_type();
    if architecture(image).is_some_and(|it| it.starts_with("arm64")) {
        &["t4g.micro"]
    } else if virtualization.is_some_and(|it| it.as_str() != "hvm") {
        &["t1.micro"]
    } else if image.boot_mode() == Some(&BootModeValues::Uefi) {
        &["t3.micro"]
    } else if image.ena_support() == Some(true) {
        &["t3.micro", "t2.micro"]
    } else {
        &["t2.micro"]
    }
}

/// The image that the section names, or finds, for a platform of this name.
pub async fn choose(account: &Account, settings: &Settings, platform: &str) -> Result<Chosen> {
    match &settings.image_id {
        Some(id) => named(account, id).await,
        None => search(account, settings, platform).await,
    }
}

async fn named(account: &Account, id: &str) -> Result<Chosen> {
    let doing = format!("look up the image {id}");
    let asked = account.client.describe_images().image_ids(id).send().await;
    let found = asked.map_err(|error| {
        let refusal = Refusal::from(error);
        let mut error = account.error(&doing, &refusal);
        if matches!(refusal.cause(), Cause::Absent | Cause::Value) {
            error.key = Some("/image_id".into());
        }
        error
    })?;
    let image = found.images().first().ok_or_else(|| {
        let region = &account.region;
        Error::config(
            "/image_id",
            format!("there is no image {id} in region {region}"),
        )
        .hint("Images differ from region to region, and may be private.")
    })?;
    match image.state() {
        None | Some(ImageState::Available) => Ok(Chosen::of(image)),
        Some(state) => Err(Error::config(
            "/image_id",
            format!("the image {id} is {}, not available", state.as_str()),
        )),
    }
}

async fn search(account: &Account, settings: &Settings, platform: &str) -> Result<Chosen> {
    let search: Vec<(String, Vec<String>)> = if settings.image_search.is_empty() {
        let search = crate::platform::search(platform).ok_or_else(|| unknown(platform))?;
        let search = search.into_iter();
        search.map(|(key, values)| (key.into(), values)).collect()
    } else {
        let texts = |values: &[banquet_sdk::lenient::Text]| {
            values.iter().map(|text| text.0.clone()).collect()
        };
        let search = settings.image_search.iter();
        search
            .map(|(key, values)| (filter_name(key), texts(&values.0)))
            .collect()
    };
    let filters = search
        .iter()
        .map(|(key, values)| filter(key, values.clone()));
    let request = account
        .client
        .describe_images()
        .set_filters(Some(filters.collect()));
    // EC2 deprecates a public image after two years, and then lists it only on request. The first search
    // leaves those out, because a publisher of daily builds has thousands.
    for include_deprecated in [false, true] {
        let request = request.clone().include_deprecated(include_deprecated);
        let found = request
            .send()
            .await
            .map_err(account.doing("search for an image"))?;
        if let Some(image) = best(found.images()) {
            return Ok(Chosen::of(image));
        }
    }
    let words: Vec<String> = search
        .iter()
        .map(|(key, values)| format!("{key} {}", values.join(" or ")))
        .collect();
    let key = if settings.image_search.is_empty() {
        "/image_id"
    } else {
        "/image_search"
    };
    let region = &account.region;
    Err(Error::config(
        key,
        format!("no image in region {region} has {}", words.join(", ")),
    )
    .hint("Name an image in `image_id`, or search for another in `image_search`."))
}

fn unknown(platform: &str) -> Error {
    Error::config(
        "/image_id",
        format!("no image is named, and `{platform}` is no platform whose images are known"),
    )
    .hint(
        "Set `image_id` or `image_search`; known are almalinux, amazon, centos, debian, fedora, \
         freebsd, macos, rhel, rocky, ubuntu and windows, each with a version behind a hyphen.",
    )
}

/// Filters are written with hyphens; a tag's key is left as it is.
fn filter_name(key: &str) -> String {
    if key.starts_with("tag") {
        key.into()
    } else {
        key.replace('_', "-")
    }
}

/// The best image, by kitchen-ec2's rules (standard_platform.rb): the newest version of the system,
/// then full virtualization, then EBS on a solid disk, then x86-64, then the newest build. A preview is
/// taken only where there is nothing else. Of FreeBSD's variants, only cloud-init has sudo. Deprecated
/// images come last: every search lists those of the account itself.
fn best(images: &[Image]) -> Option<&Image> {
    let usable = |image: &&Image| image.state().is_none_or(|it| *it == ImageState::Available);
    images.iter().filter(usable).max_by_key(|image| {
        let name = image.name().unwrap_or_default().to_lowercase();
        let numbers = platform(image).map(|it| it.numbers());
        // Longer numbers are builds: only the first two say which system it is.
        let version: Vec<u32> = numbers.unwrap_or_default().into_iter().take(2).collect();
        (
            !is_deprecated(image),
            !PREVIEWS.iter().any(|it| name.contains(it)),
            version,
            image
                .virtualization_type()
                .is_some_and(|it| it.as_str() == "hvm"),
            image
                .root_device_type()
                .is_some_and(|it| it.as_str() == "ebs"),
            has_solid_disk(image),
            architecture(image) == Some("x86_64"),
            name.starts_with("freebsd") && name.contains("cloud-init"),
            image.creation_date().unwrap_or_default().to_owned(),
        )
    })
}

/// A public image has a time of deprecation from the start, so only one in the past counts.
fn is_deprecated(image: &Image) -> bool {
    let time = image.deprecation_time().unwrap_or_default();
    DateTime::from_str(time, DateTimeFormat::DateTime)
        .is_ok_and(|time| time <= DateTime::from(SystemTime::now()))
}

fn has_solid_disk(image: &Image) -> bool {
    image.block_device_mappings().iter().any(|device| {
        let volume = device.ebs().and_then(|ebs| ebs.volume_type());
        device.device_name() == image.root_device_name()
            && volume.is_some_and(|it| ["gp3", "gp2"].contains(&it.as_str()))
    })
}

fn architecture(image: &Image) -> Option<&str> {
    image
        .architecture()
        .map(aws_sdk_ec2::types::ArchitectureValues::as_str)
}

fn platform(image: &Image) -> Option<Platform> {
    Platform::of_image(image.name()?, architecture(image))
}

#[cfg(test)]
mod tests {
    use aws_sdk_ec2::types::{
        ArchitectureValues, BlockDeviceMapping, DeviceType, EbsBlockDevice, VirtualizationType,
        VolumeType,
    };

    use super::*;

    fn image(name: &str, date: &str) -> aws_sdk_ec2::types::builders::ImageBuilder {
        let volume = EbsBlockDevice::builder().volume_type(VolumeType::Gp3);
        let root = BlockDeviceMapping::builder()
            .device_name("/dev/sda1")
            .ebs(volume.build());
        Image::builder()
            .image_id(format!("{name} of {date}"))
            .name(name)
            .creation_date(date)
            .root_device_name("/dev/sda1")
            .root_device_type(DeviceType::Ebs)
            .virtualization_type(VirtualizationType::Hvm)
            .architecture(ArchitectureValues::X8664)
            .block_device_mappings(root.build())
    }

    fn best_of(images: &[Image]) -> &str {
        best(images).unwrap().image_id().unwrap()
    }

    #[test]
    fn the_newest_version_is_taken_then_the_newest_build() {
        let images = [
            image("ubuntu-9.10", "2030").build(),
            image("ubuntu-22.04", "2024").build(),
            image("ubuntu-22.04", "2025").build(),
        ];
        assert_eq!(best_of(&images), "ubuntu-22.04 of 2025");
        assert!(best(&[]).is_none());
    }

    #[test]
    fn older_builds_win_by_what_they_are() {
        let arm = image("debian-12", "2026").architecture(ArchitectureValues::Arm64);
        let paravirtual =
            image("debian-12", "2027").virtualization_type(VirtualizationType::Paravirtual);
        let pending = image("debian-12", "2028").state(ImageState::Pending);
        let images = [
            arm.build(),
            paravirtual.build(),
            pending.build(),
            image("debian-12", "2025").build(),
        ];
        assert_eq!(best_of(&images), "debian-12 of 2025");
        let images = [
            image("RHEL-10.0_Beta-x86_64", "2026").build(),
            image("RHEL-9.3_HVM", "2024").build(),
        ];
        assert_eq!(best_of(&images), "RHEL-9.3_HVM of 2024");
    }

    #[test]
    fn a_current_image_wins_over_a_newer_deprecated_one() {
        let withdrawn = image("app", "2021").deprecation_time("2021-06-01T00:00:00.000Z");
        let current = image("app", "2020").deprecation_time("2999-01-01T00:00:00.000Z");
        let images = [withdrawn.build(), current.build()];
        assert_eq!(best_of(&images), "app of 2020");
        assert_eq!(best_of(&images[..1]), "app of 2021");
    }

    #[test]
    fn releases_of_fedora_and_the_general_variant_of_freebsd_win() {
        let fedora = |rest: &str| image(&format!("Fedora-Cloud-Base-{rest}"), "1").build();
        let images = [
            fedora("39-1.5.x86_64-hvm-eu-west-1-gp3-0"),
            fedora("AmazonEC2.x86_64-42-20250415.0"),
            fedora("AmazonEC2.x86_64-41-20250901.0"),
            fedora("AmazonEC2.x86_64-43-Prerelease-20250820.0"),
            fedora("AmazonEC2.x86_64-Rawhide-20250820.0"),
            fedora("AmazonEC2.x86_64-ELN-20250820.0"),
        ];
        assert!(best_of(&images).contains("-42-"), "{}", best_of(&images));
        let images = [
            image("FreeBSD 14.3-RELEASE-amd64 cloud-init UFS", "1").build(),
            image("FreeBSD 14.3-RELEASE-amd64 builder ZFS", "2").build(),
        ];
        assert!(best_of(&images).contains("cloud-init"));
    }

    #[test]
    fn a_type_is_chosen_by_the_image() {
        let old = || image("x", "1");
        let current = || old().ena_support(true);
        for (image, types) in [
            (
                current().architecture(ArchitectureValues::Arm64),
                &["t4g.micro"][..],
            ),
            (current().boot_mode(BootModeValues::Uefi), &["t3.micro"]),
            (
                current().boot_mode(BootModeValues::UefiPreferred),
                &["t3.micro", "t2.micro"],
            ),
            (old(), &["t2.micro"]),
            (
                old().virtualization_type(VirtualizationType::Paravirtual),
                &["t1.micro"],
            ),
        ] {
            assert_eq!(default_types(&image.build()), types);
        }
    }

    #[test]
    fn filters_may_be_written_with_underscores() {
        assert_eq!(filter_name("owner_id"), "owner-id");
        assert_eq!(filter_name("tag:my_tag"), "tag:my_tag");
    }
}
