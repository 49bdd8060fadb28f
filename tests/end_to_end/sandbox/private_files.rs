//! A sandbox of root sees only those files of the workstation that every user can read.

use crate::support::{Project, needs};

/// Runs `script` on a workstation that is a mount namespace, with `$0` as the kitchen. `/srv` is a
/// new directory on the file system of the build, so that the sandbox has it too.
fn run_with_own_srv(driver: &str, script: &str) {
    let config = format!("driver: {driver}\nplatforms: [{{name: a}}]\nsuites: [{{name: web}}]\n");
    let project = Project::new().file("kitchen.yml", &config);
    let srv = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let script = format!(
        r#"umask 022; chmod 755 "$1"; mount --bind "$1" /srv; trap '"$0" destroy' EXIT; {script}"#
    );
    let ran = project
        .other_command("unshare")
        .args(["-m", "sh", "-ec", &script, env!("CARGO_BIN_EXE_kitchen")])
        .arg(srv.path())
        .output()
        .unwrap();
    assert!(ran.status.success(), "{ran:?}");
}

#[needs("root", "sandbox")]
#[test]
fn private_files_are_hidden_at_any_depth() {
    let script = r#"
        for place in /srv /srv/a/b/c/d; do
            mkdir -p $place/closed/mounted
            chmod 750 $place/closed
            for file in key closed/data; do echo secret >$place/$file; done
            chmod 640 $place/key
            echo public >$place/open
            echo secret >$place/closed/mounted/data
            mount --bind $place/closed/mounted $place/closed/mounted
        done
        touch /srv/file; mount --bind /srv/key /srv/file
        "$0" create
        (umask 077; echo secret >/srv/a/b/later)
        "$0" exec -c 'set -e
            grep -q public /srv/open /srv/a/b/c/d/open
            chmod -fR a+rX /srv || true
            ln /srv/a/b/c/d/key /srv/a/link || true
            if grep -rs secret /srv; then exit 1; fi
            test ! -e /srv/key
            echo own >/srv/key
            echo own >/srv/closed/data'
        grep -q secret /srv/key"#;
    run_with_own_srv("sandbox", script);
    run_with_own_srv("{name: sandbox, volumes: [/srv/a]}", script);
}

#[needs("root", "sandbox")]
#[test]
fn root_manages_accounts_without_the_workstations_passwords() {
    let script = r#"
        "$0" create
        "$0" exec -c 'set -e
            test "$(cut -d: -f2,3 /etc/shadow | sort -u)" = "*:"
            test ! -e /etc/shadow-
            useradd -m guest
            echo guest:word | chpasswd
            test "$(su guest -c "id -un")" = guest'"#;
    run_with_own_srv("sandbox", script);
}

#[needs("time", "root", "sandbox")]
#[test]
fn private_files_are_hidden_if_the_root_directory_is_an_overlay() {
    let script = r#"
        if [ "$(stat -fc %T /)" != overlayfs ]; then
            mount -t tmpfs none /mnt
            mkdir /mnt/upper /mnt/work /mnt/root
            mount -t overlay none -o lowerdir=/,upperdir=/mnt/upper,workdir=/mnt/work /mnt/root
            for path in /dev /proc /sys "$PWD" "$(dirname "$0")"; do
                mkdir -p "/mnt/root$path"
                mount --rbind "$path" "/mnt/root$path"
            done
            mkdir -p /mnt/root/srv/a/b/c
            (umask 077; echo secret >/mnt/root/srv/a/b/c/key)
            pivot_root /mnt/root /mnt/root/mnt
            cd "$PWD"
        fi
        "$0" create
        "$0" exec -c 'test ! -e /srv/a/b/c/key && test ! -e /etc/shadow- && useradd guest'"#;
    run_with_own_srv("sandbox", script);
}
