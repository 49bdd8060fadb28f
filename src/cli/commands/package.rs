//! `kitchen package`: an instance as an image.

use std::io::Write;

use banquet_core::matrix::Kind;
use banquet_core::plan::Subject;
use banquet_core::state::Lock;

use crate::cli::args;
use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::faults;
use crate::cli::loaded::Loaded;
use crate::cli::runtime::runtime;
use crate::cli::terminal::mask;

/// Lets the driver save each instance; prints what it made.
pub fn package(package: &args::Named) -> Result<Exit, CliError> {
    let loaded = Loaded::read(&package.common)?;
    let selection = loaded.choose(&package.names)?;
    if let Some(cluster) = selection.clusters.first() {
        let reason = "package is not defined for it; its members are";
        return Err(CliError::not_for_cluster(cluster, reason));
    }
    faults::heal(&loaded.session, &package.common, &selection)?;
    let runtime = runtime()?;
    for instance in &selection.instances {
        writeln!(mask::out(), "-----> Package on {}.", instance.name)?;
        writeln!(mask::out(), "-----> Packaging remote instance")?;
        let subject = Subject::Instance(instance.clone());
        let _lock = Lock::take(
            &loaded.session.project().kitchen(),
            subject.lock(),
            "package",
            None,
        )?;
        let mut machine = loaded.existing_machine(instance)?;
        let driver = loaded.session.registry().driver(&instance.driver.name)?;
        let context = machine.context(Kind::Driver);
        let saved = runtime.block_on(driver.package(&context, &mut machine.state));
        let file = loaded.session.project().state_file(&instance.name);
        file.write(machine.state.values())?;
        let image = saved.map_err(|error| machine.name_in(error))?;
        writeln!(mask::out(), "       {image}")?;
    }
    Ok(Exit::Success)
}
