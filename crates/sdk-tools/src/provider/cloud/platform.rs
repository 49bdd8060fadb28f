//! Common operating systems, recognised by the names of platforms and images.

/// A family of systems.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names of systems explain themselves")]
pub enum Family {
    Alma,
    /// Amazon Linux, the first.
    Amazon,
    /// Amazon Linux 2.
    Amazon2,
    /// Amazon Linux 2023.
    Amazon2023,
    /// CentOS, CentOS Stream.
    Centos,
    Debian,
    Fedora,
    Freebsd,
    Macos,
    /// Red Hat Enterprise Linux.
    Rhel,
    Rocky,
    Ubuntu,
    Windows,
}

/// A platform that is known by its name or its image's.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Platform {
    /// The distribution or operating system.
    pub family: Family,
    /// `22.04`; none: the newest.
    pub version: Option<String>,
    /// `x86_64` or `arm64`, where it was said.
    pub architecture: Option<String>,
}

const ARCHITECTURES: [(&str, &str); 4] = [
    ("x86_64", "x86_64"),
    ("arm64", "arm64"),
    ("aarch64", "arm64"),
    ("i386", "i386"),
];

/// Releases of Debian whose images are named by their code names.
pub const DEBIANS: [(&str, &str); 4] = [
    ("9", "stretch"),
    ("8", "jessie"),
    ("7", "wheezy"),
    ("6", "squeeze"),
];

impl Platform {
    /// The platform that a name stands for: `ubuntu-22.04`, `debian-12-arm64`, `amazonlinux-2023`.
    pub fn of_name(name: &str) -> Option<Self> {
        let name = name.to_lowercase();
        let (rest, architecture) = ARCHITECTURES
            .iter()
            .find_map(|(suffix, it)| Some((name.strip_suffix(&format!("-{suffix}"))?, Some(it))))
            .unwrap_or((&name, None));
        let (family, version) = rest.split_once('-').unwrap_or((rest, ""));
        let version = version.trim_start_matches("stream-");
        let (family, version) = match (family, version) {
            ("alma" | "almalinux", _) => (Family::Alma, version),
            ("amazon2" | "al2", _) => (Family::Amazon2, version),
            ("amazon2023" | "al2023", _) => (Family::Amazon2023, version),
            ("amazon" | "amazonlinux", "2") => (Family::Amazon2, ""),
            ("amazon" | "amazonlinux", "" | "2023") => (Family::Amazon2023, ""),
            ("amazon" | "amazonlinux", _) => (Family::Amazon, version),
            ("centos", _) => (Family::Centos, version),
            ("debian", _) => (Family::Debian, version.split('.').next().unwrap_or(version)),
            ("fedora", _) => (Family::Fedora, version),
            ("freebsd", _) => (Family::Freebsd, version),
            ("macos", _) => (Family::Macos, version),
            ("rhel" | "el" | "redhat", _) => (Family::Rhel, version),
            ("rocky" | "rockylinux", _) => (Family::Rocky, version),
            ("ubuntu", _) => (Family::Ubuntu, version),
            ("windows", _) => (Family::Windows, version.trim_start_matches("server-")),
            _ => return None,
        };
        let version = Some(version).filter(|it| !it.is_empty() && *it != "latest");
        Some(Self {
            family,
            version: version.map(Into::into),
            architecture: architecture.map(|it| (*it).into()),
        })
    }

    /// The platform that the name of an image mentions.
    pub fn of_image(name: &str, architecture: Option<&str>) -> Option<Self> {
        let lower = name.to_lowercase();
        let marks = [
            ("almalinux", Family::Alma),
            ("al2023-ami", Family::Amazon2023),
            ("amzn2-ami", Family::Amazon2),
            ("amzn-ami", Family::Amazon),
            ("amzn-ec2-macos", Family::Macos),
            ("centos", Family::Centos),
            ("debian", Family::Debian),
            ("fedora", Family::Fedora),
            ("freebsd", Family::Freebsd),
            ("rhel", Family::Rhel),
            ("rocky", Family::Rocky),
            ("ubuntu", Family::Ubuntu),
            ("windows", Family::Windows),
        ];
        let (mark, family) = marks.iter().find(|(mark, _)| lower.contains(mark))?;
        // The last mention: Ubuntu's names begin with a path that has numbers too.
        let behind = lower.rsplit_once(mark).map_or("", |(_, behind)| behind);
        let code_name = DEBIANS.iter().find(|(_, code)| lower.contains(code));
        let version = match (family, code_name) {
            (Family::Debian, Some((version, _))) => Some((*version).to_owned()),
            // These have no version, and their number is a date.
            (Family::Fedora, _) if lower.contains("rawhide") || lower.contains("-eln-") => None,
            _ => first_number(&without_numbered_words(behind)),
        };
        Some(Self {
            family: *family,
            version,
            architecture: architecture.map(Into::into),
        })
    }

    /// The version as numbers, to sort by.
    pub fn numbers(&self) -> Vec<u32> {
        let version = self.version.as_deref().unwrap_or_default();
        let parts = version.split(|c: char| !c.is_ascii_digit());
        parts.filter_map(|part| part.parse().ok()).collect()
    }
}

/// Removes the words whose digits are not a version, as in `AmazonEC2.x86_64-41`.
fn without_numbered_words(name: &str) -> String {
    let architectures = ARCHITECTURES.iter().map(|(word, _)| *word);
    let words = architectures.chain(["amd64", "ec2"]);
    words.fold(name.to_owned(), |name, word| name.replace(word, "-"))
}

/// The first number of a text, with what follows behind points: `22.04`.
fn first_number(text: &str) -> Option<String> {
    let start = text.find(|c: char| c.is_ascii_digit())?;
    let number: String = text[start..]
        .chars()
        .take_while(|c| c.is_ascii_digit() || *c == '.')
        .collect();
    Some(number.trim_end_matches('.').to_owned())
}
