//! The shell code that finds, fetches and runs Goss.

use banquet_sdk_tools::tool::PACKAGES;
use shell_words::quote;

use crate::config::Config;

/// Sets `goss` to the program: the one at `goss_download_path`, else one on the PATH; empty where
/// there is none. The paths of the settings are shell texts with `VERSION`, `DISTRO` and `ARCH`.
fn find(config: &Config) -> String {
    format!(
        "VERSION={}\nDISTRO=$(uname | tr A-Z a-z)\n\
         case $(uname -m) in x86_64) ARCH=amd64 ;; aarch64) ARCH=arm64 ;; armv*) ARCH=arm ;; *) ARCH=386 ;; esac\n\
         there=\"{}\"\n\
         if [ -x \"$there\" ]; then goss=$there; else goss=$(command -v goss); fi",
        quote(&config.goss_version),
        config.goss_download_path
    )
}

/// Whether the release has archives instead of plain programs, as from 0.4.10 on.
fn is_archive(config: &Config) -> bool {
    let numbers = config.goss_version.trim_start_matches('v').split('.');
    let version: Option<Vec<u32>> = numbers.map(|it| it.parse().ok()).collect();
    config.goss_link == Config::default().goss_link
        && version.is_some_and(|it| it.as_slice() >= [0, 4, 10].as_slice())
}

/// Fetches Goss where it is not there.
pub(crate) fn fetch(config: &Config) -> String {
    let download = if is_archive(config) {
        "case $ARCH in amd64) ARCH=x86_64 ;; 386) ARCH=i386 ;; esac\n\
         link=https://github.com/goss-org/goss/releases/download/$VERSION/goss_${VERSION#v}_${DISTRO}_$ARCH.tar.gz\n\
         echo \"fetching Goss from $link\"\n\
         fetch \"$link\" \"$there.tar.gz\" && tar -xzOf \"$there.tar.gz\" goss >\"$there.new\" && rm \"$there.tar.gz\""
            .to_owned()
    } else {
        let link = &config.goss_link;
        format!("echo \"fetching Goss from {link}\"\nfetch \"{link}\" \"$there.new\"")
    };
    format!(
        "{}\n{PACKAGES}\n[ -z \"$goss\" ] || exit 0\n\
         {download} && chmod +x \"$there.new\" && mv \"$there.new\" \"$there\"",
        find(config),
    )
}

/// Prints where Goss is, or where it was sought.
pub(crate) fn place(config: &Config) -> String {
    format!(
        "{}\n[ -n \"$goss\" ] && echo found || echo \"$there and the PATH $PATH\"",
        find(config)
    )
}

/// Validates one file in directory `suites`; the report goes to `report`.
pub(crate) fn validate(config: &Config, suites: &str, test: &str, report: &str) -> String {
    let vars = config.goss_var_path.as_ref().map(|vars| {
        let path = format!("{suites}/goss/{vars}");
        format!("--vars {} ", quote(&path))
    });
    format!(
        "{}\ncd {}/goss || exit\nas_root \"$goss\" {}-g {} validate --format json --no-color > {}",
        find(config),
        quote(suites),
        vars.unwrap_or_default(),
        quote(test),
        quote(report)
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `curl` is a stand-in that serves an archive under the name that the release has.
    #[cfg(all(target_os = "linux", target_arch = "x86_64"))]
    #[test]
    fn a_recent_release_is_unpacked_from_its_archive() {
        let directory = tempfile::tempdir().unwrap();
        let config = Config {
            goss_version: "v0.4.10".into(),
            goss_download_path: "$PWD/program".into(),
            ..Config::default()
        };
        let curl = "curl() { case $6 in */v0.4.10/goss_0.4.10_linux_x86_64.tar.gz) \
                    echo it >goss && tar -czf \"$5\" goss ;; *) return 22 ;; esac; }";
        let mut shell = std::process::Command::new("sh");
        let shell = shell.args(["-c", &format!("{curl}\n{}", fetch(&config))]);
        let output = shell.current_dir(directory.path()).output().unwrap();
        let program = std::fs::read_to_string(directory.path().join("program"));
        assert_eq!(program.ok().as_deref(), Some("it\n"), "{output:?}");
    }

    #[test]
    fn the_words_are_those_of_goss() {
        let config = Config {
            goss_var_path: Some("common.yml".into()),
            ..Config::default()
        };
        let code = validate(
            &config,
            "/tmp/verifier/suites",
            "a b.yml",
            "/tmp/verifier/goss.json",
        );
        assert!(
            code.ends_with(
                "cd /tmp/verifier/suites/goss || exit\nas_root \"$goss\" --vars \
                 /tmp/verifier/suites/goss/common.yml -g 'a b.yml' validate --format json --no-color > \
                 /tmp/verifier/goss.json"
            ),
            "{code}"
        );
        assert!(code.starts_with("VERSION=v0.3.6\n"), "{code}");
    }
}
