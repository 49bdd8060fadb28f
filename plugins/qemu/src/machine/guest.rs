//! Runs the functions of `guest.sh` over the instance's transport.

use std::time::Duration;

use banquet_sdk::{Connection, Error, Exec, Result, State};
use banquet_sdk_tools::shell::single_quote;
use banquet_system::process::Collect;

use super::record::{Machine, now};
use super::volumes::mount_calls;

const FUNCTIONS: &str = include_str!("guest.sh");
/// For a guest that has booted.
const SCRIPT_LIMIT: Duration = Duration::from_secs(120);

impl Machine<'_> {
    async fn connect(&self) -> Result<Box<dyn Connection>> {
        let mut state = State::in_memory();
        self.describe(&mut state);
        self.cx.connect(&state).await
    }

    /// Runs `calls` in a guest that has booted. `what` names them in errors.
    pub async fn run_script(&self, what: &str, calls: &str) -> Result<()> {
        let running = async { run(&*self.connect().await?, calls).await };
        let result = tokio::time::timeout(SCRIPT_LIMIT, running).await;
        let result = result.unwrap_or_else(|_| Err(Error::timeout("the guest", SCRIPT_LIMIT)));
        result.map_err(|error| error.while_doing(what))
    }

    /// Waits until cloud-init is done, and makes the set-up durable. The caller sets the limit.
    pub async fn finish_boot(&self) -> Result<()> {
        let (name, mounts) = (self.name_and_address(), self.mounts());
        let calls = format!("wait_for_cloud_init\n{mounts}finish_boot {name}");
        run(&*self.connect().await?, &calls).await
    }

    /// What cloud-init runs in each boot, so that services find their volumes and their own address.
    pub fn boot_script(&self) -> String {
        format!("{FUNCTIONS}{}follow_address\n", self.mounts())
    }

    /// Does the work of the boot script in a guest without cloud-init. The caller sets the limit.
    pub async fn prepare_guest(&self) -> Result<()> {
        let hardware = &self.record.hardware;
        if hardware.volumes.is_empty() && hardware.former_addresses.is_empty() {
            return Ok(());
        }
        let calls = format!("{}follow_address {}", self.mounts(), hardware.address);
        let prepared = run(&*self.connect().await?, &calls).await;
        prepared.map_err(|error| error.while_doing("set up the guest's volumes and address"))
    }

    fn mounts(&self) -> String {
        mount_calls(&self.record.hardware.volumes)
    }

    /// The calls that give a guest from the boot cache its own identity.
    pub fn renewal(&self, old_key: &str, new_key: &str) -> String {
        let seed = hex::encode(rand::random::<[u8; 32]>());
        let (old_key, new_key) = (single_quote(old_key), single_quote(new_key));
        let name = self.name_and_address();
        format!("reseed {seed}\nreplace_keys {old_key} {new_key}\nset_name {name}\nsync")
    }

    fn name_and_address(&self) -> String {
        format!(
            "{} {}",
            single_quote(&self.record.host_name),
            self.record.hardware.address
        )
    }
}

/// The call that corrects a clock which has stood still for `lost` seconds.
pub fn clock_correction(lost: f64) -> String {
    // With whole seconds, the guest first rounds its own time down.
    let (whole, now) = ((lost + 0.5).round(), now().floor());
    format!("advance_clock {lost:.3} {whole} {now}")
}

async fn run(connection: &dyn Connection, calls: &str) -> Result<()> {
    // On a terminal, the shell would be interactive.
    let mut exec = Exec::new("cat | sh -s").stdin(format!("{FUNCTIONS}{calls}\n"));
    exec.user = Some("root".into());
    let output = Collect::default();
    let status = connection.exec(&exec, &output).await?;
    if status.success() {
        return Ok(());
    }
    let message = format!(
        "a script in the guest exited with {}: {}",
        status.0,
        output.into_parts().1.trim()
    );
    Err(Error::machine(message).hint("The user of the transport must be root, or have `sudo`."))
}
