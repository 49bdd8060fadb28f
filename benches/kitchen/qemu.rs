//! QEMU: the creation of members beside bare processes, the boot cache, and the delay of the switch.

use std::net::TcpListener;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use banquet_test_kit::measure::{Table, millis, pair, time};
use banquet_test_kit::{Project, check_command, small_guest};

use crate::project;

const APPEND: &str = "quiet mitigations=off cryptomgr.notests";
const BOOT_LIMIT: Duration = Duration::from_secs(300);
const PING: &str = "ping -q -c 200 -i 0.01 10.78.0.11 | tail -n 1";

pub fn measure(table: &mut Table, runs: usize) {
    let guest = check_command("qemu-system-x86_64", &["--version"]).and_then(|()| small_guest());
    let images = match guest {
        Ok(images) => images,
        Err(reason) => return println!("QEMU is not measured: {reason}"),
    };
    let (cold, cached) = (cluster(&images, false), cluster(&images, true));
    // The first runs copy the images to the cache.
    create_and_destroy(&cold);
    create_and_destroy(&cached);

    cold.kitchen("create").succeeds();
    let bare = BareMachines::like(&cold, &images);
    let through_switch = round_trip(
        &cold
            .kitchen(&format!("exec a-vm -c '{PING}'"))
            .succeeds()
            .out,
    );
    cold.kitchen("destroy").succeeds();

    let times = pair(runs, || create_and_destroy(&cold), || bare.boot_three());
    table.ratio(
        "3 virtual machines created",
        &times,
        "3 bare QEMU processes, polled by ssh",
        1.35,
    );

    let first_create = || {
        let boots = cached.path().join("home/.cache/banquet/qemu/boots");
        std::fs::remove_dir_all(boots).expect("cached boots");
        create_and_destroy(&cached)
    };
    let times = pair(runs, first_create, || create_and_destroy(&cold));
    table.ratio(
        "the same, and their boots saved",
        &times,
        "`boot_cache: false`",
        1.4,
    );
    let times = pair(
        runs,
        || create_and_destroy(&cached),
        || create_and_destroy(&cold),
    );
    table.ratio(
        "the same from cached boots",
        &times,
        "`boot_cache: false`",
        0.45,
    );

    let direct = bare.round_trip_over_cable();
    let figure = format!(
        "{}, and {} without it",
        millis(through_switch),
        millis(direct)
    );
    table.plain("a round trip through the switch", &figure);
    let added = through_switch.saturating_sub(direct);
    table.promise(1.0, "ms more", added.as_secs_f64() * 1000.0);
}

fn cluster(images: &Path, boot_cache: bool) -> Project {
    let images = images.display();
    let project = project::with_config(&format!(
        "driver: {{name: qemu, memory: 192M, accelerator: tcg, boot_cache: {boot_cache}, append: {APPEND},
  image: {images}/root.qcow2, kernel: {images}/vmlinux, initrd: {images}/initrd}}
platforms: [{{name: vm}}]
suites: [{{name: a}}, {{name: b}}, {{name: c}}]
multisuites: [{{name: m, steps: [{{concurrent: [converge a, converge b, converge c]}}]}}]"
    ));
    let cache = project.path().join("home/.cache");
    project.env("XDG_CACHE_HOME", &cache.to_string_lossy())
}

/// The time of the creation.
fn create_and_destroy(project: &Project) -> Duration {
    let took = time(&mut project.command("create"));
    time(&mut project.command("destroy"));
    took
}

/// The mean in the summary of `ping`: `… = MIN/MEAN/MAX ms`.
fn round_trip(output: &str) -> Duration {
    let mean = output
        .split_once("max = ")
        .and_then(|it| it.1.split('/').nth(1)?.parse::<f64>().ok());
    Duration::from_secs_f64(mean.expect("the summary of ping") / 1000.0)
}

/// The same guest without the kitchen. It needs a seed, so that of a member is copied with its key.
struct BareMachines<'a> {
    directory: tempfile::TempDir,
    images: &'a Path,
}

struct Process {
    child: Child,
    port: u16,
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl<'a> BareMachines<'a> {
    fn like(project: &Project, images: &'a Path) -> Self {
        let state = project.read(".kitchen/a-vm.yml");
        let state: serde_json::Value = serde_saphyr::from_str(&state).expect("a state");
        let member = Path::new(state["qemu_directory"].as_str().expect("a directory"));
        let directory = tempfile::tempdir().expect("a directory");
        for name in ["seed.img", "key"] {
            std::fs::copy(member.join(name), directory.path().join(name))
                .expect("a file of the member");
        }
        Self { directory, images }
    }

    fn start(&self, more: &str) -> Process {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let port = listener.local_addr().expect("an address").port();
        drop(listener);
        let words = format!(
            "-nodefaults -display none -serial null -machine q35 -accel tcg,tb-size=256 -cpu max -m 192M \
             -device virtio-rng-pci -kernel {0}/vmlinux -initrd {0}/initrd \
             -drive if=none,id=disk,file={0}/root.qcow2,snapshot=on -device virtio-blk-pci,drive=disk \
             -drive if=none,id=seed,file=seed.img,format=raw,readonly=on -device virtio-blk-pci,drive=seed \
             -netdev user,id=nat,restrict=on,hostfwd=tcp:127.0.0.1:{port}-:22 \
             -device virtio-net-pci,netdev=nat,romfile= {more}",
            self.images.display()
        );
        let mut qemu = Command::new("qemu-system-x86_64");
        qemu.args(words.split_whitespace())
            .args(["-append", &format!("console=ttyS0 no_timer_check {APPEND}")]);
        let child = qemu
            .current_dir(self.directory.path())
            .stdin(Stdio::null())
            .spawn()
            .expect("QEMU starts");
        Process { child, port }
    }

    /// Tries every second, until the command has succeeded.
    fn ssh(&self, machine: &Process, command: &str) -> String {
        let started = Instant::now();
        let options = "-F none -i key -oBatchMode=yes -oStrictHostKeyChecking=no -oUserKnownHostsFile=/dev/null \
                       -oConnectTimeout=1 -oKexAlgorithms=curve25519-sha256";
        loop {
            let mut ssh = Command::new("ssh");
            ssh.args(options.split_whitespace()).args([
                "-p",
                &machine.port.to_string(),
                "root@127.0.0.1",
                command,
            ]);
            let output = ssh
                .current_dir(self.directory.path())
                .output()
                .expect("ssh runs");
            if output.status.success() {
                return String::from_utf8_lossy(&output.stdout).into_owned();
            }
            assert!(started.elapsed() < BOOT_LIMIT, "{output:?}");
            std::thread::sleep(Duration::from_millis(50));
        }
    }

    fn boot_three(&self) -> Duration {
        let started = Instant::now();
        let machines = [(); 3].map(|()| self.start(""));
        std::thread::scope(|scope| {
            for machine in &machines {
                scope.spawn(|| self.ssh(machine, "true"));
            }
        });
        started.elapsed()
    }

    /// Between two machines whose second cards are connected directly.
    fn round_trip_over_cable(&self) -> Duration {
        let [first, second] = [("on", 10), ("off", 11)].map(|(server, number)| {
            let machine = self.start(&format!(
                "-netdev stream,id=cable,server={server},addr.type=unix,addr.path=cable.sock \
                 -device virtio-net-pci,netdev=cable,romfile=,mac=52:54:00:00:00:{number}"
            ));
            self.ssh(
                &machine,
                &format!("ifconfig eth1 10.78.0.{number} netmask 255.255.255.0 up"),
            );
            machine
        });
        let output = self.ssh(&first, PING);
        drop(second);
        round_trip(&output)
    }
}
