//! Peak memory of processes, from `/proc`.

use std::sync::atomic::{AtomicU64, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use banquet_sdk::{Line, Output, async_trait};

/// The largest resident size of a process so far, in KiB. None if it has ended, or without `/proc`.
pub fn read_peak_kib(process: u32) -> Option<u64> {
    let status = std::fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let line = status.lines().find_map(|it| it.strip_prefix("VmHWM:"))?;
    line.split_whitespace().next()?.parse().ok()
}

/// The largest resident size of this process so far, in KiB. Linux only.
pub fn own_peak_kib() -> u64 {
    read_peak_kib(std::process::id()).expect("VmHWM of this process")
}

/// Watches a running process. The thread returns its largest resident size in KiB when it ends.
pub fn peak_kib(process: u32) -> JoinHandle<u64> {
    std::thread::spawn(move || {
        let mut largest = 0;
        while let Some(kib) = read_peak_kib(process) {
            largest = largest.max(kib);
            std::thread::sleep(Duration::from_millis(10));
        }
        largest
    })
}

/// An output that stores nothing. It counts the bytes of each line, and one for its end.
#[derive(Default)]
pub struct ByteCount(AtomicU64);

impl ByteCount {
    pub fn total(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

#[async_trait]
impl Output for ByteCount {
    async fn line(&self, line: Line) {
        let bytes = line.text.len() as u64 + 1;
        self.0.fetch_add(bytes, Ordering::Relaxed);
    }
}
