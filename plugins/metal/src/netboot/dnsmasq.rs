//! The process of dnsmasq. It ends with the kitchen, also after `kill -9`.

use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{Context, Error, Result};
use banquet_sdk_tools::tool;
use banquet_system::process::{self, Bond};
use banquet_system::scratch::Scratch;
use banquet_system::{files, os, private, tasks};
use if_addrs::Ifv4Addr;
use rustix::process::{Pid, Signal, kill_process_group};
use tokio::io::{AsyncBufReadExt, BufReader, Lines};
use tokio::process::{Child, ChildStderr, Command};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::task::AbortOnDropHandle;

use super::clients::{Clients, Progress};
use crate::settings::{Boot, Dhcp, Settings};

/// The loaders for BIOS and UEFI: the name in TFTP, then the names in distributions.
const LOADERS: [&[&str]; 2] = [
    &["undionly.kpxe"],
    &["snponly.efi", "ipxe-snponly-x86_64.efi", "ipxe.efi"],
];
const LOADER_DIRECTORIES: [&str; 2] = ["/usr/lib/ipxe", "/usr/share/ipxe"];

const START_LIMIT: Duration = Duration::from_secs(30);

/// The previous server was killed, and may hold the ports for this long.
const HANDOVER: Duration = Duration::from_secs(2);

pub struct Dnsmasq {
    /// It is never awaited, so its id stays ours.
    child: Child,
    _bond: Bond,
    log: AbortOnDropHandle<()>,
    /// The name in TFTP and the file of each loader.
    loaders: Vec<(&'static str, PathBuf)>,
    gives_addresses: bool,
    directory: Scratch,
}

pub fn find_program(cx: &Context, settings: &Settings) -> Result<PathBuf> {
    let found = match settings.dnsmasq_command.as_deref() {
        Some(path) if path.contains('/') => Some(files::locate(path, &cx.root)),
        name => {
            let name = name.unwrap_or("dnsmasq");
            os::on_path(name).or_else(|| os::on_given_path(name, Some("/usr/sbin:/usr/local/sbin")))
        }
    };
    let missing = || {
        Error::config("/dnsmasq_command", "dnsmasq is not installed")
            .hint("On Debian, install dnsmasq-base.")
    };
    found.filter(|it| os::is_executable(it)).ok_or_else(missing)
}

/// The loaders that exist. A lab may need only one of them.
pub fn find_loaders(cx: &Context, boot: &Boot) -> Result<Vec<(&'static str, PathBuf)>> {
    let directories = match &boot.ipxe {
        Some(directory) => vec![files::locate(directory, &cx.root)],
        None => LOADER_DIRECTORIES.map(PathBuf::from).into(),
    };
    let find = |names: &[&'static str]| {
        let mut paths = directories
            .iter()
            .flat_map(|directory| names.iter().map(|it| directory.join(it)));
        Some((names[0], paths.find(|it| it.is_file())?))
    };
    let loaders: Vec<_> = LOADERS.into_iter().filter_map(find).collect();
    if loaders.is_empty() {
        return Err(Error::config(
            "/boot/ipxe",
            "neither undionly.kpxe nor snponly.efi of iPXE is found",
        )
        .hint("On Debian, install ipxe."));
    }
    Ok(loaders)
}

impl Dnsmasq {
    /// `url` is the script that iPXE loads.
    pub async fn start(
        cx: &Context,
        settings: &Settings,
        interface: &Ifv4Addr,
        url: &str,
        clients: Arc<Clients>,
    ) -> Result<Self> {
        let (program, boot) = (find_program(cx, settings)?, &settings.boot);
        let (loaders, directory) = (find_loaders(cx, boot)?, Scratch::of(cx)?);
        let tftp = directory.path().join("tftp");
        private::directory(&tftp)?;
        private::write(&directory.path().join("hosts"), b"")?;
        // Other users could read the URL in arguments.
        private::write(
            &directory.path().join("config"),
            configuration(boot, interface, url, &tftp).as_bytes(),
        )?;
        let deadline = Instant::now() + HANDOVER;
        loop {
            let (mut child, bond) = process::spawn(command(&program, directory.path()))?;
            let errors = child
                .stderr
                .take()
                .ok_or_else(|| Error::machine("dnsmasq has no pipe"))?;
            let mut lines = BufReader::new(errors).lines();
            let started = timeout(START_LIMIT, await_start(&mut lines)).await;
            match started.map_err(|_| Error::timeout("the start of dnsmasq", START_LIMIT))? {
                Err(message) if message.contains("in use") && Instant::now() < deadline => {
                    sleep(HANDOVER / 10).await;
                }
                Err(message) => return Err(explain(&boot.interface, &message)),
                Ok(()) => {
                    let log = AbortOnDropHandle::new(tasks::spawn(watch_requests(lines, clients)));
                    return Ok(Self {
                        child,
                        _bond: bond,
                        log,
                        loaders,
                        gives_addresses: boot.dhcp.is_some(),
                        directory,
                    });
                }
            }
        }
    }

    /// Makes it answer exactly `clients`.
    pub fn reload(&self, clients: &Clients) -> Result<()> {
        let (clients, tftp) = (clients.all(), self.directory.path().join("tftp"));
        let mut stale: Vec<PathBuf> = tool::list_directory(&tftp)?;
        let mut hosts = String::new();
        for client in clients.iter() {
            // Firmware, iPXE and Linux send different client ids. The lease outlives the server.
            // The line must set no tag: dnsmasq 2.90 crashes when it reloads one that it has used.
            if client.boots_from_network() || self.gives_addresses {
                hosts += &format!("{},id:*,{},infinite\n", client.mac, client.address);
            }
            if !client.boots_from_network() {
                continue;
            }
            // TFTP has a directory for each MAC address, and nothing for others.
            let own = tftp.join(client.mac.replace(':', "-"));
            stale.retain(|it| *it != own);
            if !own.exists() {
                private::directory(&own)?;
                for (name, path) in &self.loaders {
                    std::os::unix::fs::symlink(path, own.join(name))?;
                }
            }
        }
        stale.iter().try_for_each(std::fs::remove_dir_all)?;
        private::replace(&self.directory.path().join("hosts"), hosts.as_bytes())?;
        let id = self
            .child
            .id()
            .and_then(|it| Pid::from_raw(it.try_into().ok()?));
        // The child may be a wrapper, which would not pass the signal on.
        id.map_or(Ok(()), |it| {
            kill_process_group(it, Signal::HUP).map_err(|it| std::io::Error::from(it).into())
        })
    }

    pub fn check(&self) -> Result<()> {
        if self.log.is_finished() {
            Err(Error::machine("dnsmasq has ended"))
        } else {
            Ok(())
        }
    }
}

fn command(program: &Path, directory: &Path) -> Command {
    let mut command = Command::new(program);
    for (option, name) in [("conf-file", "config"), ("dhcp-hostsfile", "hosts")] {
        command.arg(format!("--{option}={}", directory.join(name).display()));
    }
    command.arg("--no-daemon").env("LC_ALL", "C");
    command
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::piped());
    command
}

fn configuration(boot: &Boot, interface: &Ifv4Addr, url: &str, tftp: &Path) -> String {
    let (name, mask) = (&boot.interface, interface.netmask);
    let (network, [bios, uefi]) = (interface.ip & mask, LOADERS.map(|it| it[0]));
    let mut lines = vec![
        format!(
            "interface={name}\nexcept-interface=lo\nbind-interfaces\nport=0\nlog-facility=/dev/null"
        ),
        "leasefile-ro\nno-ping\nenable-tftp\ntftp-unique-root=mac\ndhcp-ignore=tag:!known".into(),
        // In quotes, a comma does not end the path.
        format!("tftp-root={}", serde_json::json!(tftp.to_string_lossy())),
        // iPXE asks again, and must then get the script in place of itself.
        format!("dhcp-userclass=set:ipxe,iPXE\ndhcp-boot=tag:ipxe,{url}"),
    ];
    let Some(Dhcp { router, dns, ntp }) = &boot.dhcp else {
        lines.push(format!(
            "dhcp-range={network},proxy,{mask}\npxe-prompt=kitchen,0"
        ));
        for (firmware, loader) in [("x86PC", bios), ("7", uefi), ("9", uefi)] {
            lines.push(format!("pxe-service=tag:!ipxe,{firmware},kitchen,{loader}"));
            lines.push(format!("pxe-service=tag:ipxe,{firmware},kitchen,{url}"));
        }
        return lines.join("\n");
    };
    lines.push(format!(
        "dhcp-range={network},static,{mask},infinite\ndhcp-match=set:bios,option:client-arch,0"
    ));
    lines.push(format!(
        "dhcp-boot=tag:!ipxe,tag:bios,{bios}\ndhcp-boot=tag:!ipxe,tag:!bios,{uefi}"
    ));
    let list = |addresses: &[Ipv4Addr]| {
        addresses
            .iter()
            .map(|it| format!(",{it}"))
            .collect::<String>()
    };
    // Without a value, dnsmasq leaves the option out, and does not name itself.
    for (option, addresses) in [
        ("router", router.as_slice()),
        ("dns-server", &dns.0),
        ("ntp-server", &ntp.0),
    ] {
        lines.push(format!("dhcp-option=option:{option}{}", list(addresses)));
    }
    lines.join("\n")
}

/// It reads the hosts last, when it has its sockets and its handler of signals.
async fn await_start(lines: &mut Lines<BufReader<ChildStderr>>) -> Result<(), String> {
    let mut last = "it has ended".to_owned();
    while let Ok(Some(line)) = lines.next_line().await {
        if line.contains(": read ") && line.ends_with("/hosts") && line.starts_with("dnsmasq-dhcp")
        {
            return Ok(());
        }
        last = Some(line).filter(|it| !it.is_empty()).unwrap_or(last);
    }
    Err(last)
}

async fn watch_requests(mut lines: Lines<BufReader<ChildStderr>>, clients: Arc<Clients>) {
    while let Ok(Some(line)) = lines.next_line().await {
        let is_request = ["DHCPDISCOVER(", "DHCPREQUEST(", "PXE("]
            .iter()
            .any(|it| line.contains(it));
        if let Some(client) = clients.find(|it| is_request && line.contains(&it.mac)) {
            client.advance(Progress::AskedDhcp);
        }
    }
}

fn explain(interface: &str, message: &str) -> Error {
    let error = Error::machine(format!("start the boot server on {interface}: {message}"));
    if message.contains("in use") {
        error.hint("Another DHCP or TFTP server runs on this machine. `ss -ulpn` shows who has the UDP ports 67, 69 and 4011.")
    } else if ["denied", "not permitted", "capability"]
        .iter()
        .any(|it| message.contains(it))
    {
        error.hint(
            "Run as root, or set `dnsmasq_command` to a copy of dnsmasq after `setcap cap_net_bind_service,cap_net_raw,cap_net_admin+ep COPY`.",
        )
    } else {
        error
    }
}
