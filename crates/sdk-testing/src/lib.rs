//! The suite that every plugin runs in its own tests: named checks of what the contract promises.
//! [`driver`], [`connection`], [`provisioner`] and [`verifier`] each take a subject, print every
//! check, and panic at the end with all that failed; [`check_driver`] and similar functions report
//! every check instead; [`requires`] skips what a machine cannot run.

#![warn(missing_docs)]

mod bench;
mod checks;
mod command;
mod connection;
mod driver;
mod files;
mod powershell;
mod provisioner;
mod requirement;
mod subject;
mod verifier;

pub use bench::{Bench, results};
pub use checks::{Check, Report, Verdict};
pub use connection::{check_connection, connection};
pub use driver::{check_driver, driver};
pub use provisioner::{ProvisionerSubject, check_provisioner, provisioner};
pub use requirement::{requires, requires_with};
pub use subject::{Recorder, Subject, context, members, settings, unique};
pub use verifier::{VerifierSubject, check_verifier, verifier};
