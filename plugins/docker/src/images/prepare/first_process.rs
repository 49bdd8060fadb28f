//! The first process of a prepared container, and its sshd.
//!
//! Tools choose a service manager by the name of process 1. Ansible ignores a shell there, and then
//! takes a systemd that is installed but does not run.

use crate::containers::container::WAIT;

/// Defines `listening`, which tests port 22 (0016; 0A is the state LISTEN), and `prepare`, and sets
/// `sshd` to kitchen-docker's command.
const SSHD: &str = "\
listening() { grep -qs ':0016 0*:0000 0A' /proc/net/tcp /proc/net/tcp6; }
prepare() { mkdir -p -m 755 /run/sshd && { ssh-keygen -A >/dev/null 2>&1 || true; }; }
sshd='/usr/sbin/sshd -o UseDNS=no -o UsePAM=no -o PasswordAuthentication=yes -o PidFile=/tmp/sshd.pid'
";

/// The name of a first process that only waits.
const NAME: &str = "kitchen-wait";

/// The command of the container. It only waits unless `is_sshd`, or if sshd cannot start: the image
/// may lack it, or have a user other than root.
pub fn command(is_sshd: bool) -> Vec<String> {
    let mut code = format!("printf {NAME} 2>/dev/null >/proc/$$/comm; {WAIT}");
    if is_sshd {
        code = format!(
            "{SSHD}if ! listening && [ -w /etc ] && {{ prepare && $sshd -t; }} 2>/dev/null; \
             then exec $sshd -D; fi\n{code}"
        );
    }
    vec!["sh".into(), "-c".into(), code]
}

/// Shell code that starts sshd unless something listens on its port. If the first process may start
/// it too, that process gets five seconds.
pub fn start_sshd(may_be_first: bool) -> String {
    let rounds = if may_be_first { 100 } else { 0 };
    format!(
        "{SSHD}round=0
while [ $round -lt {rounds} ] && ! listening && ! grep -qsx {NAME} /proc/[0-9]*/comm; do
    sleep 0.05 || break
    round=$((round + 1))
done
listening || {{ prepare && $sshd; }}"
    )
}
