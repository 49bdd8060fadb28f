use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::process::Command;

use banquet_sdk::{Context, Identity, Section};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::clean::{Head, Script};
use super::{CLEAN_DOWNLOAD, CleanFiles, Host, clean_user_data, member};

type Save = fn(&str) -> Vec<u8>;

fn crlf(text: &str) -> Vec<u8> {
    text.replace('\n', "\r\n").into()
}

fn utf16(text: &str) -> Vec<u8> {
    let text = format!("\u{FEFF}{}", text.replace('\n', "\r\n"));
    text.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

const SAVED_FORMS: [Save; 3] = [
    crlf,
    |text| format!("\u{FEFF}{text}").into(),
    |text| crlf(&format!("\u{FEFF}{text}")),
];

fn cleaned(bytes: &[u8]) -> banquet_sdk::Result<Vec<u8>> {
    let path = Path::new("a.sh");
    Script::new(path, Head::new(path, bytes), bytes.into()).map(|script| script.clean)
}

struct Project(tempfile::TempDir);

impl Project {
    fn new() -> Self {
        Self(
            tempfile::Builder::new()
                .prefix("it's a ")
                .tempdir()
                .unwrap(),
        )
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn write(&self, name: &str, bytes: impl AsRef<[u8]>) {
        let path = self.path(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(&path, bytes).unwrap();
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).unwrap();
    }

    fn prepare(&self, line: &str) -> banquet_sdk::Result<String> {
        Host::workstation(&self.path(".kitchen"), self.0.path()).prepare(line)
    }

    /// The exit code, the output and the errors.
    fn sh(&self, line: &str) -> (i32, String, String) {
        let mut command = Command::new("sh");
        let output = command
            .args(["-c", line])
            .current_dir(&self.0)
            .output()
            .unwrap();
        let text = |bytes| String::from_utf8_lossy(bytes).into_owned();
        (
            output.status.code().unwrap(),
            text(&output.stdout),
            text(&output.stderr),
        )
    }
}

#[test]
fn data_in_a_script_is_kept() {
    for (saved, clean) in [
        (&b"# caf\xE9\r\nfalse\r"[..], &b"# caf\xE9\nfalse"[..]),
        (b"#!/bin/sh\rfalse\r", b"#!/bin/sh\nfalse\n"),
        (b"a\r\r\necho 'x\ry'\r\n", b"a\necho 'x\ry'\n"),
        (
            b"#!/bin/sh\nset -e\r\n# it's\r\nb\r\n",
            b"#!/bin/sh\nset -e\n# it's\nb\n",
        ),
        (b"a\ncat <<E\r\nx\r\nE\r\n", b"a\ncat <<E\nx\nE\n"),
        (
            b"a\r\nexit\r\n__DATA__\r\n\r\nx\r\n\0\xFF\r\n",
            b"a\nexit\n__DATA__\n\r\nx\r\n\0\xFF\r\n",
        ),
        (b"#!/usr/bin/python3\r\nx\r\n", b"#!/usr/bin/python3\nx\r\n"),
    ] {
        assert_eq!(cleaned(saved).unwrap(), clean, "{}", saved.escape_ascii());
    }
    for unchanged in [
        &b"cat <<'E'\nGET /\r\n\r\nE\n"[..],
        b"#!/bin/sh\nprintf 'a\r\nb'\n",
        b"tail -n +3 \"$0\"\nexit 0\na,b\r\n",
        b"unpack\n\0\r\n",
    ] {
        assert_eq!(cleaned(unchanged).unwrap(), unchanged);
    }
}

#[test]
fn script_without_a_clean_version_is_refused_by_name() {
    let marked = utf16("true\n");
    for saved in [&marked[..], &marked[2..], b"a\r\n\0\r\n"] {
        let message = cleaned(saved).unwrap_err().message;
        assert!(
            message.starts_with("cannot run the script a.sh: "),
            "{message}"
        );
    }
}

#[test]
fn utf16_without_a_mark_or_an_extension_is_refused() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("check");
    for to_bytes in [u16::to_le_bytes, u16::to_be_bytes] {
        let units = "test bad != bad\r\n".encode_utf16();
        std::fs::write(&path, units.flat_map(to_bytes).collect::<Vec<_>>()).unwrap();
        let error = Script::read(&path, Head::read(&path).unwrap()).unwrap_err();
        assert!(error.message.contains("it is UTF-16"), "{error}");
    }
}

#[test]
fn user_data_is_cleaned_unless_it_is_for_windows_or_binary() {
    let clean = |bytes: Vec<u8>| clean_user_data(Path::new("data"), bytes).unwrap();
    for save in SAVED_FORMS {
        for text in ["#!/bin/sh\nfalse\n", "#cloud-config\na: b\n"] {
            assert_eq!(clean(save(text)), text.as_bytes());
        }
        assert_eq!(clean(save("#ps1\nexit\n")), save("#ps1\nexit\n"));
    }
    assert_eq!(clean(utf16("#cloud-config\n")), b"#cloud-config\n");
    assert!(clean_user_data(Path::new("data"), utf16("#!/bin/sh\n")).is_err());
    assert_eq!(clean(b"\x1F\x8B\r\n".into()), b"\x1F\x8B\r\n");
}

#[test]
fn local_commands_behave_as_with_clean_scripts() {
    let scripts = [
        (
            "t/check.sh",
            "#!/bin/sh -e\nset -e\n. \"$(dirname \"$0\")/lib.sh\"\necho \"$0 $# $1 $PWD\"\n\
             greet\ncat \"$(dirname \"$0\")/data\"\nfalse\necho unreachable\n",
        ),
        ("t/lib.sh", "greet() {\n  echo hello\n}\nreturn 0\nexit 9\n"),
        (
            "t/main",
            "#!/usr/bin/env bash\ndir=$(dirname \"${BASH_SOURCE[0]}\")\nsource \"$dir/more.bash\"\n\
             (return 0 2>/dev/null) && exit\nif [[ ${BASH_SOURCE[0]} == \"$0\" ]]; then exit 3; fi\n",
        ),
        (
            "t/more.bash",
            "cat \"${BASH_SOURCE%/*}/data\"\n[[ $BASH_SOURCE != \"$0\" ]] || exit 8\n",
        ),
        (
            "again.sh",
            "[ -n \"$BASH\" ] || exec bash \"$0\"\nset -e\nfalse\necho unreachable\n",
        ),
        ("plain", "set -e\necho plain\nfalse\necho unreachable\n"),
    ];
    let lines = [
        "t/check.sh 'a b' c",
        "A=1 timeout -s KILL 60 env B=2 ./t/check.sh 2>&1",
        "cd t && bash -eo nounset check.sh x",
        "if true; then sh \"$PWD/t/check.sh\"; fi",
        "x=$(sh -c './t/check.sh \"$1\"' sh y); echo \"$? $x\"",
        "for test in t/che*.sh; do sh \"$test\" || exit; done",
        "case ./plain in x | ./plain) ./plain;; esac",
        "t/main",
        "sh again.sh",
        "./outer.sh",
        "./load again.sh",
        "sh < plain",
        "cat plain | sh",
        "eval \"$(cat plain)\"",
        ". ./plain",
    ];
    let project = Project::new();
    project.write("t/data", "a\r\n");
    project.write("load", "#!/bin/sh\nsh \"$1\"\n");
    project.write("outer.sh", "#!/bin/sh\necho \"$0\"\nexec ./plain\n");
    for (name, text) in scripts {
        project.write(name, text);
    }
    let expected = lines.map(|line| {
        assert_eq!(project.prepare(line).unwrap(), line);
        project.sh(line)
    });
    assert!(!project.path(".kitchen").exists());
    assert!(
        expected
            .iter()
            .all(|(_, out, err)| err.is_empty() && !out.contains("unreachable"))
    );
    for save in SAVED_FORMS {
        for (name, text) in scripts {
            project.write(name, save(text));
        }
        for (line, expected) in lines.iter().zip(&expected) {
            assert_eq!(
                &project.sh(&project.prepare(line).unwrap()),
                expected,
                "{line}"
            );
        }
        for (name, text) in scripts {
            assert_eq!(std::fs::read(project.path(name)).unwrap(), save(text));
        }
    }
}

#[test]
fn script_that_is_only_mentioned_is_left_alone() {
    let project = Project::new();
    project.write("a.sh", crlf("true\n"));
    for line in [
        "cmp ./a.sh b; cat a.sh | wc # ./a.sh",
        "docker run image sh ./a.sh",
        "cat <<E\n./a.sh\nE\n",
        "list=(./a.sh); command -v ./a.sh; echo './a.sh; ./a.sh'",
    ] {
        assert_eq!(project.prepare(line).unwrap(), line);
    }
}

#[test]
fn copy_is_not_used_after_the_command_has_replaced_the_script() {
    let project = Project::new();
    project.write("a.sh", crlf("exit 3\n"));
    let line = project.prepare("echo exit 4 > a.sh; sh a.sh").unwrap();
    assert_eq!(project.sh(&line).0, 4);
}

#[test]
fn other_interpreters_run_or_are_refused() {
    let project = Project::new();
    project.write(
        "a.pl",
        crlf("\u{FEFF}#!/usr/bin/env perl\nprint $0;\nexit 3;\n"),
    );
    let (code, out, _) = project.sh(&project.prepare("./a.pl").unwrap());
    assert_eq!((code, out.as_str()), (3, "./a.pl"));

    project.write("a.py", utf16("#!/usr/bin/python3\n"));
    project.write("a.awk", crlf("#!/usr/bin/awk -f\n"));
    project.write("a.run", b"#!/bin/sh\r\nexit\r\n\0");
    project.write("t/a.bats", "load helper\n");
    project.write("t/helper.bash", crlf("true\n"));
    for (line, name) in [
        ("./a.py", "a.py"),
        ("./a.awk", "a.awk"),
        ("sh a.run", "a.run"),
        ("bats t", "a.bats"),
    ] {
        let message = project.prepare(line).unwrap_err().message;
        assert!(message.contains(&format!("/{name}: ")), "{message}");
    }
}

#[test]
fn member_refuses_a_script_that_its_shell_would_misread() {
    let (project, text) = (Project::new(), "#!/bin/sh -e\necho \"$0 $1\"\n");
    for line in ["sh a.sh x", "set -e; ./a.sh x", "sh -c '. ./a.sh' a.sh x"] {
        let checked = String::from_utf8(member::with_checks(line).unwrap()).unwrap();
        project.write("a.sh", text);
        assert_eq!(project.sh(&checked), project.sh(line));
        for save in SAVED_FORMS.into_iter().chain([utf16 as Save]) {
            project.write("a.sh", save(text));
            let (code, out, err) = project.sh(&checked);
            assert!(code != 0 && out.is_empty(), "{line}: {code} {out}");
            assert!(err.contains("a.sh: it has CRLF line ends"), "{err}");
        }
    }
    assert_eq!(
        member::with_checks("/bin/ls a.sh; sh t/*.sh; sh \"$@\""),
        None
    );
}

#[test]
fn download_is_cleaned_or_refused() {
    let (project, text) = (Project::new(), "#!/bin/sh\necho é\n");
    let line = format!("set -e\n{CLEAN_DOWNLOAD}clean_download a 'http://host/i.sh?key=secret'");
    for bytes in SAVED_FORMS
        .map(|save| save(text))
        .into_iter()
        .chain([text.into()])
    {
        project.write("a", bytes);
        assert_eq!(project.sh(&line).0, 0);
        assert_eq!(std::fs::read_to_string(project.path("a")).unwrap(), text);
    }
    for bytes in [b"exit\r\n\0".into(), utf16(text)] {
        project.write("a", bytes);
        let (code, _, err) = project.sh(&line);
        assert!(
            code == 126 && err.starts_with("cannot run the script i.sh: "),
            "{err}"
        );
    }
}

#[test]
fn upload_changes_only_scripts() {
    let project = Project::new();
    let scripts = [
        ("t/a.bats", "load helper\n. \"$DIR/fixtures/used.sh\"\n"),
        ("t/helper", "source ./settings.env\n"),
        ("t/settings.env", "A=1\n"),
        ("t/fixtures/used.sh", "true\n"),
        ("t/bin/tool", "#!/bin/sh\ntrue\n"),
        ("program", "true\n"),
    ];
    let data = [
        ("t/a.csv", "a,b\n"),
        ("t/other.env", "A=1\n"),
        ("t/a.ps1", "#!/usr/bin/pwsh\n"),
        ("t/a.cmd", "exit\n"),
        ("t/fixtures/input.sh", "#!/bin/sh\n"),
    ];
    let identity = Identity {
        project: "p".into(),
        cluster: None,
        instance: "web-here".into(),
        suite: "web".into(),
        platform: "here".into(),
        run: "r".into(),
    };
    let cx = Context::for_tests(identity, project.0.path().into(), Section::default());
    project.write("clean/a.sh", "true\n");
    project.write("t/a.csv", "");
    symlink("bin/tool", project.path("t/link")).unwrap();
    let paths = ["t", "program", "clean"].map(|name| project.path(name));
    for save in SAVED_FORMS {
        for (name, text) in scripts.iter().chain(&data) {
            project.write(name, save(text));
        }
        let files = CleanFiles::new(&cx, &paths, Some(&paths[1])).unwrap();
        let files = files.paths();
        let copy = |name: &str| {
            name.strip_prefix("t/")
                .map_or(files[1].into(), |it| files[0].join(it))
        };
        for (name, text) in scripts {
            assert_eq!(std::fs::read_to_string(copy(name)).unwrap(), text);
            assert_eq!(
                copy(name).metadata().unwrap().permissions().mode() & 0o777,
                0o755
            );
            assert_eq!(std::fs::read(project.path(name)).unwrap(), save(text));
        }
        for (name, text) in data {
            assert_eq!(std::fs::read(copy(name)).unwrap(), save(text), "{name}");
        }
        assert!(copy("t/link").is_symlink());
        assert_eq!(files[2], paths[2]);
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn any_code_is_read_and_its_saved_forms_agree(
        body in r#"(sh |-c |eval |cat |\. |\./a\.sh|case x in |esac|exit|<<|E|\$\(|\$\{|[ \n'"`\\$(){}|&;<>#=é]){0,40}"#
    ) {
        let text = format!("#!/bin/sh\n{body}\n");
        member::with_checks(&text);
        cleaned(text.replace(' ', "\r\n").as_bytes()).unwrap();
        for save in SAVED_FORMS {
            prop_assert_eq!(cleaned(&save(&text)).unwrap(), text.as_bytes());
        }
    }
}
