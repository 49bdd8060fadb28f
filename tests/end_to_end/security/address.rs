//! The system can load the program at a random address.
#![cfg(target_os = "linux")]

use std::fs::File;
use std::io::Read;

/// The `e_type` of a position-independent program. One with a fixed address has 2.
const ET_DYN: u16 = 3;

#[test]
fn the_program_is_position_independent() {
    let mut header = [0; 18];
    let mut program = File::open(banquet_test_kit::kitchen_path()).unwrap();
    program.read_exact(&mut header).unwrap();
    assert_eq!(&header[..4], b"\x7fELF");
    assert_eq!(u16::from_ne_bytes([header[16], header[17]]), ET_DYN);
}
