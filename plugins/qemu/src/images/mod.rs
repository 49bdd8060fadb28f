//! The files that machines boot from.
//!
//! `sources` reads the settings, and puts each file into the `cache`. `catalog` knows the images of
//! distributions, `checksum` their lists of checksums, and `download` fetches them. `format` refuses
//! images that are damaged or unsafe.

pub mod cache;
mod catalog;
mod checksum;
mod download;
pub mod format;
pub mod sources;
