//! `kitchen exec -c COMMAND`: a command on instances, or on every living member of clusters.

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::sync::{Arc, OnceLock};

use banquet_core::inspect::Machine;
use banquet_core::matrix::Instance;
use banquet_sdk::{Error, ExitStatus, Line, Output, Peers, Stream, async_trait};
use banquet_sdk_tools::shell::first_line;
use banquet_sdk_tools::shell::script::Host;
use banquet_system::os::terminal::Signals;
use banquet_system::{Seams, no_proxy};
use clap::Args;
use tokio_util::sync::CancellationToken;

use crate::cli::args::{Common, Names};
use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::faults;
use crate::cli::loaded::Loaded;
use crate::cli::runtime::runtime;
use crate::cli::terminal::{mask, streams};
use crate::report::safe;

#[derive(Args, Clone, Debug)]
pub struct Exec {
    #[command(flatten)]
    pub names: Names,
    /// The command line, for the instance's shell
    #[arg(short, long, value_name = "COMMAND", required = true)]
    pub command: String,
    #[command(flatten)]
    pub common: Common,
}

/// Where the command runs: on the living members of one cluster, or on one instance by itself.
struct Group<'a> {
    machines: Vec<Machine<'a>>,
    cluster: bool,
    /// The variables that describe the living members of their cluster.
    peers: Arc<BTreeMap<String, String>>,
}

/// Runs the command on one instance after the other; one that fails does not keep it from the
/// others.
pub fn exec(exec: &Exec) -> Result<Exit, CliError> {
    let loaded = Loaded::read(&exec.common)?;
    let selection = loaded.choose(&exec.names)?;
    faults::heal(&loaded.session, &exec.common, &selection)?;
    let mut groups = Vec::new();
    for cluster in &selection.clusters {
        let machines = living(&loaded, cluster.members.iter())?;
        if machines.is_empty() {
            return Err(CliError::usage(
                format!("no member of {} has been created", cluster.name),
                [format!("Run `kitchen create {}`.", cluster.name)],
            ));
        }
        groups.push(Group {
            peers: variables(&machines),
            machines,
            cluster: true,
        });
    }
    for instance in &selection.instances {
        let all = loaded.session.matrix().instances.iter();
        let members = all.filter(|it| it.cluster.is_some() && it.cluster == instance.cluster);
        groups.push(Group {
            peers: variables(&living(&loaded, members)?),
            machines: vec![loaded.existing_machine(instance)?],
            cluster: false,
        });
    }
    let runtime = runtime()?;
    let mut failed = Vec::new();
    for group in &groups {
        for machine in &group.machines {
            let name = &machine.instance.name;
            writeln!(mask::out(), "-----> Execute command on {name}.")?;
            let (code, why) = loaded.change_by_hand(machine.instance, || {
                runtime.block_on(group.run(machine, &exec.command))
            })?;
            if code != 0 {
                failed.push(format!("{name}: exit code {code}"));
                failed.extend(why);
            }
        }
    }
    if failed.is_empty() {
        Ok(Exit::Success)
    } else {
        Err(CliError::new(Exit::Verify, "the command failed", failed))
    }
}

fn living<'a>(
    loaded: &'a Loaded,
    members: impl Iterator<Item = &'a Arc<Instance>>,
) -> Result<Vec<Machine<'a>>, CliError> {
    let machines = members.map(|member| loaded.session.machine(member));
    let mut machines = machines.collect::<Result<Vec<_>, _>>()?;
    machines.retain(Machine::exists);
    Ok(machines)
}

fn variables(members: &[Machine<'_>]) -> Arc<BTreeMap<String, String>> {
    let with_state = |it: &Machine<'_>| (it.instance.peer(&it.state), it.state.clone());
    let members: Vec<_> = members.iter().map(with_state).collect();
    let mut variables = Peers(members.iter().map(|it| it.0.clone()).collect()).environment();
    if !members.is_empty() {
        variables.insert(no_proxy::HOSTS.into(), no_proxy::list_hosts(&members));
    }
    Arc::new(variables)
}

impl Group<'_> {
    /// Runs the command on one instance; gives its exit code, and sentences about a script that
    /// did not start.
    async fn run(
        &self,
        machine: &Machine<'_>,
        command: &str,
    ) -> Result<(i32, Vec<String>), CliError> {
        let connection = machine.connect().await?;
        let context = machine.command_context();
        let output = Printed::new(machine.instance, self.cluster);
        let line = Host::instance(&context).prepare(command);
        let line = line.map_err(|error| machine.name_in(error))?;
        let mut exec =
            banquet_sdk_tools::shell::login::exec(&context, line).env(&context.environment);
        exec.environment.share(self.peers.clone());
        let mut signals = Signals::take()?;
        // Dropping the work ends the command on the machine.
        let ended = tokio::select! {
            ended = connection.exec(&exec, &output) => ended,
            () = output.unheard.cancelled() => Ok(ExitStatus(0)),
            () = signals.next() => Err(Error::cancelled()),
        };
        output.finish()?;
        let status = ended.map_err(|error| machine.name_in(error))?;
        let why = first_line::on_machine(context.shell(), command, &*connection, status).await;
        Ok((status.0, why))
    }
}

/// Prints lines as they come, in Test Kitchen's form.
struct Printed {
    prefix: String,
    seams: Seams,
    failed: OnceLock<io::Error>,
    /// Cancelled when nobody reads any more: then the command is ended.
    unheard: CancellationToken,
}

impl Printed {
    fn new(instance: &Instance, named: bool) -> Self {
        let prefix = if named {
            format!("       [{}] ", instance.name)
        } else {
            "       ".into()
        };
        Self {
            prefix,
            seams: Seams::default(),
            failed: OnceLock::new(),
            unheard: CancellationToken::new(),
        }
    }

    fn write(&self, line: &Line) -> io::Result<()> {
        let text = mask::secrets().mask(&line.text);
        let text = format!("{}{}\n", self.prefix, safe(&text, false));
        match line.stream {
            Stream::Out | Stream::Note => streams::stdout().write_all(text.as_bytes()),
            Stream::Debug => Ok(()),
            Stream::Err => streams::stderr().write_all(text.as_bytes()),
        }
    }

    /// Writes the rest of the last line, or returns the error of an earlier write.
    fn finish(mut self) -> io::Result<()> {
        if let Some(error) = self.failed.take() {
            return Err(error);
        }
        let rest = self.seams.rest();
        rest.iter().try_for_each(|line| self.write(line))
    }
}

#[async_trait]
impl Output for Printed {
    async fn line(&self, line: Line) {
        let line = self.seams.line(mask::secrets(), line);
        if let Err(error) = self.write(&line) {
            self.failed.get_or_init(|| error);
            self.unheard.cancel();
            std::future::pending::<()>().await;
        }
        // A command that prints without end must leave signals their turn.
        tokio::task::coop::consume_budget().await;
    }
}
