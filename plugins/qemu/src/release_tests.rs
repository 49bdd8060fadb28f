//! The files of machines that a release created are read without loss.

use banquet_test_kit::releases::assert_read_whole;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::json;

use crate::machine::record::Record;
use crate::network::protocol::{FAULTS_FILE, Faults, WIRING_FILE, Wiring};
use crate::store::files::read_json;
use crate::store::members::RECORD;

fn assert_read_as<T: Serialize + DeserializeOwned>(name: &str) {
    assert_read_whole("qemu", name, |file| json!(read_json::<T>(file).unwrap()));
}

#[test]
fn records_wiring_and_faults_are_read_whole() {
    assert_read_as::<Record>(RECORD);
    assert_read_as::<Wiring>(WIRING_FILE);
    assert_read_as::<Faults>(FAULTS_FILE);
}
