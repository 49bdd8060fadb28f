//! Chooses between the workstation's hypervisor and emulation.

use std::fs;
use std::path::PathBuf;

use banquet_sdk::Context;
use banquet_system::private;

use crate::images::cache::{self, DAY};
use crate::settings::{Accelerator, Architecture, Settings};
use crate::store::files::age;

pub struct Choice {
    /// The accelerators to try, in order.
    pub accelerators: Vec<Accelerator>,
    /// Why the default is emulation alone.
    pub obstacle: Option<String>,
}

pub fn choose(cx: &Context, settings: &Settings) -> Choice {
    let (accelerators, obstacle) = if settings.accelerator.0.is_empty() {
        match native(cx, settings.architecture(cx)) {
            Ok(native) => (vec![native, Accelerator::Tcg], None),
            Err(obstacle) => (vec![Accelerator::Tcg], Some(obstacle)),
        }
    } else {
        (settings.accelerator.0.clone(), None)
    };
    Choice {
        accelerators,
        obstacle,
    }
}

/// Notes that a guest hung with `accelerator` and booted without it. The default then skips it for a day.
pub fn record_failure(cx: &Context, accelerator: Accelerator) {
    if let Some(file) = failure_file(cx, accelerator) {
        let _ = private::write(&file, b"");
    }
}

fn failure_file(cx: &Context, accelerator: Accelerator) -> Option<PathBuf> {
    Some(
        cache::directory(cx, "failed")
            .ok()?
            .join(accelerator.name()),
    )
}

fn native(cx: &Context, architecture: Architecture) -> Result<Accelerator, String> {
    if architecture != Architecture::of_workstation() {
        return Err(format!("the workstation is not {}", architecture.name()));
    }
    let native = if cfg!(target_os = "macos") {
        Accelerator::Hvf
    } else {
        let device = fs::OpenOptions::new()
            .read(true)
            .write(true)
            .open("/dev/kvm");
        device.map_err(|error| format!("/dev/kvm cannot be opened ({})", error.kind()))?;
        // Some clouds offer a /dev/kvm without them, which runs only specially built kernels.
        let features = processor_features();
        let mut features = features.split_whitespace();
        if architecture == Architecture::X86 && !features.any(|it| ["vmx", "svm"].contains(&it)) {
            return Err("the processor has no virtualisation extensions".into());
        }
        Accelerator::Kvm
    };
    match failure_file(cx, native).and_then(|file| age(&file)) {
        Some(age) if age < DAY => Err(format!("{} has failed within the last day", native.name())),
        _ => Ok(native),
    }
}

/// The features of the workstation's processor, which a guest sees unless it is emulated. Empty if the
/// system does not list them.
pub fn processor_features() -> String {
    let text = fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
    let is_list = |line: &&str| line.starts_with("flags") || line.starts_with("Features");
    text.lines().find(is_list).unwrap_or_default().to_owned()
}
