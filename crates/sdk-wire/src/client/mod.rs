//! The kitchen's side: a [`Plugin`] is an executable that is started when it is first needed, and
//! gives implementations of the traits that ask it.

mod call;
mod driver;
mod params;
mod plugin;
mod process;
mod provisioner;
mod renamed;
mod transport;
mod typed;
mod verifier;

use std::sync::Arc;

use banquet_sdk::{Driver, Provisioner, Transport, Verifier};

pub use plugin::Plugin;
pub use process::Processes;

impl Plugin {
    /// A [`Driver`] that sends each call to this executable.
    pub fn driver(self: &Arc<Self>) -> Arc<dyn Driver> {
        Arc::new(driver::Remote(self.clone()))
    }

    /// A [`Transport`] that sends each call to this executable.
    pub fn transport(self: &Arc<Self>) -> Arc<dyn Transport> {
        Arc::new(transport::Remote(self.clone()))
    }

    /// A [`Provisioner`] that sends each call to this executable.
    pub fn provisioner(self: &Arc<Self>) -> Arc<dyn Provisioner> {
        Arc::new(provisioner::Remote(self.clone()))
    }

    /// A [`Verifier`] that sends each call to this executable.
    pub fn verifier(self: &Arc<Self>) -> Arc<dyn Verifier> {
        Arc::new(verifier::Remote(self.clone()))
    }
}
