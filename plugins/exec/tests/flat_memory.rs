//! A command that prints 200 MB leaves the memory of this process flat. Alone in its file: the
//! peak is the whole process's.
#![cfg(target_os = "linux")]

use banquet_exec::transport::Exec;
use banquet_sdk::Exec as Request;
use banquet_test_kit::memory::{ByteCount, own_peak_kib};
use banquet_test_kit::{Fixture, needs};

const LINES: u64 = 200_000;
const MOST_KIB: u64 = 64 * 1024;

#[needs("time")]
#[tokio::test]
async fn two_hundred_megabytes_pass_through() {
    let fixture = Fixture::new("here");
    let connection = fixture.connect(&Exec).await;
    let line = "x".repeat(999);
    let script = Request::new(format!("yes {line} | head -n {LINES}"));
    let count = ByteCount::default();
    let status = connection.exec(&script, &count).await.unwrap();
    assert!(status.success());
    assert_eq!(count.total(), LINES * 1000);
    let peak = own_peak_kib();
    assert!(peak < MOST_KIB, "peak of {peak} KiB");
}
