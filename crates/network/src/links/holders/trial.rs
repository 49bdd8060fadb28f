//! Tries netem and NFQUEUE in a new, empty network namespace.

use std::io;
use std::sync::OnceLock;

use banquet_sdk::ErrorKind;

use super::table;
use crate::links::kernel::read_interfaces;
use crate::monitor::{LocalStack, open_sockets};

/// Whether the workstation's kernel is known to have neither. Finding out needs root, at least of a user
/// namespace.
pub fn kernel_cannot_delay() -> bool {
    static ANSWER: OnceLock<bool> = OnceLock::new();
    *ANSWER.get_or_init(try_in_new_namespace)
}

fn try_in_new_namespace() -> bool {
    let thread = std::thread::Builder::new().spawn(|| {
        banquet_system::os::enter_new_network_namespace()?;
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        runtime.enable_io().build()?.block_on(lacks_both())
    });
    thread.is_ok_and(|it| matches!(it.join(), Ok(Ok(true))))
}

async fn lacks_both() -> io::Result<bool> {
    let stack = LocalStack::for_one_call(std::process::id(), open_sockets()?)?;
    // Without nftables, the script sets the faults, and reports what it lacks.
    if read_interfaces(&stack)
        .await?
        .is_none_or(|it| it.can_disturb_outgoing)
    {
        return Ok(false);
    }
    let created = table::create_chain(&stack, "trial", 0).await;
    Ok(created.is_err_and(|error| error.kind == ErrorKind::Unsupported))
}
