//! Runs the shared test of effects on the netlink messages, through the real helper program.

use std::collections::HashMap;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Mutex;

use banquet_macros::async_trait;
use banquet_network::links::holders::{Holder, Launcher, apply, read_interfaces};
use banquet_sdk::{Result, State};
use banquet_test_kit::network_faults::{
    Faults, Host, Namespaces, Network, check, check_waiting_packets, scenarios,
};
use banquet_test_kit::{check_command, stock_kernel};
use bollard::container::LogOutput;
use futures::StreamExt;
use tokio::process::{Child, Command};
use tokio_util::io::ReaderStream;

use super::HelperStack;
use crate::helper::Session;

async fn start_helper(program: &Path) -> (Child, Session) {
    let mut command = Command::new(program);
    command.stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut child = command.kill_on_drop(true).spawn().unwrap();
    let input = Box::pin(child.stdin.take().unwrap());
    let output = ReaderStream::new(child.stdout.take().unwrap());
    let output = output
        .map(|bytes| LogOutput::StdOut {
            message: bytes.unwrap(),
        })
        .map(Ok);
    let session = Session::open("test".into(), Box::pin(output), input, Default::default());
    (child, session.await.unwrap())
}

/// A holder that a failed test leaves behind ends with the link.
struct HolderProcesses {
    program: PathBuf,
    children: Mutex<HashMap<String, std::process::Child>>,
}

#[async_trait]
impl Launcher for HolderProcesses {
    fn boot_id(&self) -> String {
        std::fs::read_link("/proc/thread-self/ns/net")
            .unwrap()
            .display()
            .to_string()
    }

    async fn start(&self, holder: &Holder) -> Result<()> {
        let mut command = std::process::Command::new(&self.program);
        let mut child = command
            .args(["hold", &holder.chain()])
            .stdout(Stdio::piped())
            .spawn()?;
        child.stdout.as_mut().unwrap().read_exact(&mut [0])?;
        self.children
            .lock()
            .unwrap()
            .insert(holder.name.clone(), child);
        Ok(())
    }

    async fn remove(&self, holder: &Holder) -> Result<()> {
        let mut child = self.children.lock().unwrap().remove(&holder.name).unwrap();
        let (killed, status) = (child.kill(), child.wait());
        assert!(
            killed.and(status)?.success(),
            "the holder did not end by itself"
        );
        Ok(())
    }
}

/// A directory with the program `helper`.
fn install_helper() -> tempfile::TempDir {
    let directory = tempfile::tempdir().unwrap();
    let [source, program] =
        ["source", "helper"].map(|name| directory.path().join(name).display().to_string());
    std::fs::write(&source, banquet_helper::PROGRAM).unwrap();
    // A file that this process wrote can be busy, because forks of other tests inherit it.
    check_command("install", &[&source, &program]).unwrap();
    directory
}

fn create_network() -> Namespaces<impl Fn(&Faults) + Sync> {
    let directory = install_helper();
    let launcher = HolderProcesses {
        program: directory.path().join("helper"),
        children: Mutex::default(),
    };
    let states = Mutex::new(HashMap::new());
    Namespaces::new(move |faults| {
        let mut states = states.lock().unwrap();
        let state = states
            .entry(launcher.boot_id())
            .or_insert_with(State::in_memory);
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        runtime.enable_all().build().unwrap().block_on(async {
            let (mut child, helper) = start_helper(&directory.path().join("helper")).await;
            apply(
                &HelperStack(helper.into()),
                &launcher,
                state,
                &faults.rules(),
            )
            .await
            .unwrap();
            child.kill().await.unwrap();
        });
    })
}

#[banquet_test_kit::needs("nftables", "root")]
#[test]
fn nftables_loses_and_filters_packets() {
    let mut network = create_network();
    check(&mut network, &scenarios::losses());
    check(&mut network, &scenarios::filters());
    check(&mut network, &scenarios::loopback());
    check(&mut network, &scenarios::ports());
}

#[banquet_test_kit::needs("nftables", "root")]
#[test]
fn holders_disturb_packets() {
    check(&mut create_network(), &scenarios::incoming_disturbances());
}

#[banquet_test_kit::needs("nftables", "netem", "root")]
#[test]
fn netem_disturbs_packets() {
    check(&mut create_network(), &scenarios::queues());
}

#[banquet_test_kit::needs("nftables", "netem", "root")]
#[test]
fn netem_loses_no_waiting_packet() {
    check_waiting_packets(&mut create_network(), Host::Member);
}

#[banquet_test_kit::needs("nftables", "root")]
#[test]
fn holders_lose_no_waiting_packet() {
    check_waiting_packets(&mut create_network(), Host::Peer);
}

#[banquet_test_kit::needs("nftables", "netem", "root")]
#[test]
fn holders_are_preferred_to_netem() {
    let directory = install_helper();
    let mut network = Namespaces::new(|_| {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        runtime.enable_all().build().unwrap().block_on(async {
            let (mut child, helper) = start_helper(&directory.path().join("helper")).await;
            let stack = HelperStack(helper.into());
            let interfaces = read_interfaces(&stack).await.unwrap().unwrap();
            assert!(interfaces.can_disturb_outgoing && interfaces.prefers_disturbing_incoming);
            child.kill().await.unwrap();
        });
    });
    network.set_faults(Host::Member, &Faults::default());
}

#[banquet_test_kit::needs("stock-kernel")]
#[test]
fn stock_kernel_has_the_same_effects() {
    stock_kernel::run_tests("links::effect_tests::");
}
