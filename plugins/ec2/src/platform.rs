//! Common platforms: how their images are found and whom they let in. The owners' account numbers
//! and the patterns of names are facts that kitchen-ec2 collected (aws/standard_platform).

use banquet_sdk_tools::provider::cloud::platform::{DEBIANS, Family, Platform};

/// The account of FreeBSD's current releases, and the one that kitchen-ec2 searches.
const FREEBSD_OWNERS: [&str; 2] = ["782442783595", "118940168514"];

/// Filters of EC2's list of images that find the platform of this name, if it is known.
pub fn search(name: &str) -> Option<Vec<(&'static str, Vec<String>)>> {
    let platform = &Platform::of_name(name)?;
    let version = platform.version.as_deref();
    let v = version.unwrap_or_default();
    let (owner, names) = match platform.family {
        Family::Alma => ("764336703387", vec![format!("AlmaLinux OS {v}*")]),
        Family::Amazon => ("137112412989", vec![format!("amzn-ami-*-{v}*")]),
        Family::Amazon2 => ("137112412989", vec![format!("amzn2-ami-hvm-2.0.{v}*")]),
        Family::Amazon2023 => ("137112412989", vec![format!("al2023-ami-2023.{v}*")]),
        // CentOS Linux 8.4 would count as newer than CentOS Stream 8.
        Family::Centos if name.to_lowercase().contains("-stream-") => {
            ("125523088429", vec![format!("CentOS Stream {v}*")])
        }
        Family::Centos => (
            "125523088429",
            vec![
                format!("CentOS {v}*"),
                format!("CentOS-{v}*-GA-*"),
                format!("CentOS Linux {v}*"),
                format!("CentOS Stream {v}*"),
            ],
        ),
        Family::Debian => match DEBIANS.iter().find(|(number, _)| *number == v) {
            Some((_, code)) => ("379101102735", vec![format!("debian-{code}-*")]),
            None if v.is_empty() => ("136693071363", vec!["debian-*".into()]),
            None => ("136693071363", vec![format!("debian-{v}-*")]),
        },
        Family::Fedora => (
            "125523088429",
            match version {
                // Since Fedora 40, the variant and the architecture come before the version.
                Some(v) => vec![
                    format!("Fedora-Cloud-Base-AmazonEC2*-{v}-*"),
                    format!("Fedora-Cloud-Base-{v}-*"),
                ],
                None => vec!["Fedora-Cloud-Base-*".into()],
            },
        ),
        Family::Freebsd => {
            let names = vec![
                format!("FreeBSD {v}*-RELEASE*"),
                format!("FreeBSD/EC2 {v}*-RELEASE*"),
            ];
            return Some(with_architecture(
                platform,
                ("owner-id", &FREEBSD_OWNERS),
                names,
            ));
        }
        Family::Macos => ("100343932686", vec![format!("amzn-ec2-macos-{v}*")]),
        Family::Rhel => ("309956199498", vec![format!("RHEL-{v}*")]),
        Family::Rocky => ("792107900819", vec![format!("Rocky-{v}*")]),
        Family::Ubuntu => (
            "099720109477",
            vec![format!("ubuntu/images/*/ubuntu-*-{v}*")],
        ),
        Family::Windows => {
            return Some(with_architecture(
                platform,
                ("owner-alias", &["amazon"]),
                windows(v),
            ));
        }
    };
    Some(with_architecture(platform, ("owner-id", &[owner]), names))
}

fn with_architecture(
    platform: &Platform,
    (key, owners): (&'static str, &[&str]),
    names: Vec<String>,
) -> Vec<(&'static str, Vec<String>)> {
    let owners = owners.iter().map(|it| (*it).to_owned()).collect();
    let mut search = vec![(key, owners), ("name", names)];
    if let Some(architecture) = &platform.architecture {
        let mac = platform.family == Family::Macos && architecture == "arm64";
        let architecture = if mac { "arm64_mac" } else { architecture };
        search.push(("architecture", vec![architecture.to_owned()]));
    }
    search
}

/// Who may log in.
pub fn username(platform: &Platform) -> &'static str {
    let before = |major| platform.numbers().first().is_some_and(|it| *it < major);
    match platform.family {
        Family::Debian => "admin",
        Family::Ubuntu => "ubuntu",
        Family::Fedora => "fedora",
        Family::Rocky => "rocky",
        Family::Windows => "administrator",
        Family::Centos if before(9) => "centos",
        Family::Rhel if platform.numbers() < vec![6, 4] && platform.version.is_some() => "root",
        _ => "ec2-user",
    }
}

/// Names of Windows' images; releases before 2016 have revisions and service packs.
fn windows(version: &str) -> Vec<String> {
    let digits = version.find(|c: char| !c.is_ascii_digit());
    let (year, rest) = version.split_at(digits.unwrap_or(version.len()));
    match (year, year.parse::<u32>()) {
        ("", _) => vec!["Windows_Server-*-English-Full-Base-*".into()],
        (_, Ok(1700..1900)) => vec![format!(
            "Windows_Server-{year}-English-Core-ContainersLatest-*"
        )],
        (_, Ok(2016..)) => vec![format!("Windows_Server-{year}-English-Full-Base-*")],
        _ => {
            let revision = rest.split("sp").next().unwrap_or_default();
            let revision = revision.trim_end_matches("rtm").to_uppercase();
            let pack = match rest.split_once("sp") {
                Some((_, number)) => vec![format!("SP{number}")],
                None if rest.ends_with("rtm") => vec!["RTM".into()],
                None => vec!["RTM".into(), "SP*".into()],
            };
            let revision = match revision.as_str() {
                "" => String::new(),
                revision => format!("{revision}_"),
            };
            let name = |pack| format!("Windows_Server-{year}-{revision}{pack}-English-*-Base-*");
            pack.into_iter().map(name).collect()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(platform: &str) -> Vec<String> {
        let search = super::search(platform).unwrap();
        search
            .into_iter()
            .find(|(key, _)| *key == "name")
            .unwrap()
            .1
    }

    #[test]
    fn common_names_have_a_search() {
        for (platform, name) in [
            ("ubuntu-22.04", "ubuntu/images/*/ubuntu-*-22.04*"),
            ("ubuntu", "ubuntu/images/*/ubuntu-*-*"),
            ("debian-12", "debian-12-*"),
            ("debian-9.1", "debian-stretch-*"),
            ("rhel-9", "RHEL-9*"),
            ("almalinux-9", "AlmaLinux OS 9*"),
            ("rockylinux-9", "Rocky-9*"),
            ("fedora-41", "Fedora-Cloud-Base-AmazonEC2*-41-*"),
            ("amazon", "al2023-ami-2023.*"),
            ("amazonlinux-2023", "al2023-ami-2023.*"),
            ("amazon-2", "amzn2-ami-hvm-2.0.*"),
            ("amazon2", "amzn2-ami-hvm-2.0.*"),
            ("amazon-2018.03", "amzn-ami-*-2018.03*"),
            ("windows-2022", "Windows_Server-2022-English-Full-Base-*"),
            ("windows", "Windows_Server-*-English-Full-Base-*"),
            (
                "windows-2008r2sp1",
                "Windows_Server-2008-R2_SP1-English-*-Base-*",
            ),
        ] {
            assert_eq!(names(platform)[0], name, "{platform}");
        }
        let stream = names("centos-stream-9");
        assert!(stream.contains(&"CentOS Stream 9*".into()), "{stream:?}");
        assert_eq!(Platform::of_name("solaris-11"), None);
    }

    #[test]
    fn an_architecture_is_asked_for_where_it_is_named() {
        let search = super::search("debian-12-arm64").unwrap();
        assert!(search.contains(&("architecture", vec!["arm64".into()])));
        let search = super::search("macos-14-arm64").unwrap();
        assert!(search.contains(&("architecture", vec!["arm64_mac".into()])));
        let search = super::search("debian-12").unwrap();
        assert!(search.iter().all(|(key, _)| *key != "architecture"));
    }

    #[test]
    fn an_image_reports_who_may_log_in() {
        for (image, user, numbers) in [
            (
                "ubuntu/images/hvm-ssd-gp3/ubuntu-jammy-22.04-amd64-server-20230101",
                "ubuntu",
                vec![22, 4],
            ),
            ("debian-12-amd64-20240101-1", "admin", vec![12]),
            ("debian-jessie-amd64-hvm-2016", "admin", vec![8]),
            ("CentOS Stream 9 x86_64 20230101", "ec2-user", vec![9]),
            ("CentOS Linux 7 x86_64 HVM EBS", "centos", vec![7]),
            (
                "RHEL-9.3.0_HVM-20240101-x86_64-1-Hourly2-GP3",
                "ec2-user",
                vec![9, 3, 0],
            ),
            ("RHEL-6.3_GA-x86_64", "root", vec![6, 3]),
            (
                "al2023-ami-2023.5.20240101.0-kernel-6.1-x86_64",
                "ec2-user",
                vec![2023, 5, 20240101, 0],
            ),
            (
                "Fedora-Cloud-Base-AmazonEC2.x86_64-41-1.4",
                "fedora",
                vec![41],
            ),
            (
                "Fedora-Cloud-Base-AmazonEC2.aarch64-Rawhide-20250820.0",
                "fedora",
                vec![],
            ),
            ("FreeBSD/EC2 10.1-RELEASE", "ec2-user", vec![10, 1]),
            ("Rocky-9-EC2-Base-9.3-20231113.0.x86_64", "rocky", vec![9]),
            (
                "Windows_Server-2022-English-Full-Base-2024.01.01",
                "administrator",
                vec![2022],
            ),
        ] {
            let platform = Platform::of_image(image, None).unwrap();
            assert_eq!(
                (username(&platform), platform.numbers()),
                (user, numbers),
                "{image}"
            );
        }
        assert_eq!(Platform::of_image("my-own-image", None), None);
    }
}
