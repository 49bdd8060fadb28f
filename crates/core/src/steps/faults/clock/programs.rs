//! Which programs of a container or sandbox follow `clock`. Only libfaketime can move their time.

use std::collections::BTreeSet;

use crate::step::*;
use crate::steps::faults::script::call_function;

const PRELOAD: &str = "Start the service with libfaketime in LD_PRELOAD and FAKETIME_NO_CACHE=1, or use the driver `qemu`.";
const USE_QEMU: &str = "Use the driver `qemu`, whose members have their own clocks.";

/// Programs that start, keep or reach a service. They count only if the suite's `process` names them.
const UTILITIES: &str = "sh ash sleep tail cat tee su sudo runuser timeout faketime init docker-init tini \
    dumb-init catatonit pause runsv runsvdir supervisord sshd sshd-session dropbear agetty dbus-daemon kitchen-wait";

/// The reason to take a process for the service, from the weakest to the strongest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Role {
    Utility,
    Other,
    /// It listens on a port, or was started with libfaketime.
    Service,
    /// The suite's `process` matches its command line.
    Mentioned,
    /// The suite's `process` matches its name.
    Named,
}

/// Where a process gets its time from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Source {
    Fault,
    /// It has libfaketime, but its environment cannot be read.
    HiddenSettings,
    Cache,
    Unknown,
    Go,
    Static,
    Unloaded,
    Excluded,
    Variable,
    OtherFile,
}

impl Source {
    /// Why the program `name` does not follow the fault, and the remedy.
    pub(crate) fn explain(self, name: &str) -> Option<(String, &'static str)> {
        let (reason, help) = match self {
            Self::Fault | Self::HiddenSettings => return None,
            Self::Cache => (
                "sees each jump late, because libfaketime caches the offset",
                "Start it with FAKETIME_NO_CACHE=1.",
            ),
            Self::Unknown => (
                "cannot be inspected, so its clock may not have moved",
                "Give the container the capability SYS_PTRACE, or use the driver `qemu`.",
            ),
            Self::Go => (
                "is a Go program, whose clock libfaketime cannot move",
                USE_QEMU,
            ),
            Self::Static => (
                "is linked statically, so libfaketime cannot move its clock",
                USE_QEMU,
            ),
            Self::Unloaded => (
                "runs without libfaketime, so its clock cannot move",
                PRELOAD,
            ),
            Self::Excluded => (
                "is excluded from libfaketime, so its clock cannot move",
                "Start it without FAKETIME_ONLY_CMDS and FAKETIME_SKIP_CMDS.",
            ),
            Self::Variable => (
                "takes its time from the variable FAKETIME, so its clock cannot move",
                "Start it with LD_PRELOAD, and without FAKETIME or the command `faketime`.",
            ),
            Self::OtherFile => (
                "does not read the member's /etc/faketimerc, so its clock cannot move",
                "Start it without FAKETIME_TIMESTAMP_FILE, ~/.faketimerc or a chroot.",
            ),
        };
        Some((format!("`{name}` {reason}"), help))
    }
}

#[derive(Debug, PartialEq, Eq)]
struct Process {
    id: u32,
    role: Role,
    source: Source,
    name: String,
}

impl Process {
    /// Reads a line of inspect.sh.
    fn parse(line: &str) -> Option<Self> {
        let [id, role, source, name] = Vec::from_iter(line.splitn(4, ' '))[..] else {
            return None;
        };
        let is_utility = name.starts_with("systemd")
            || name.starts_with("s6-")
            || UTILITIES.split(' ').any(|it| it == name);
        let role = match role {
            "named" => Role::Named,
            _ if is_utility => Role::Utility,
            "mentioned" => Role::Mentioned,
            "service" => Role::Service,
            "other" => Role::Other,
            _ => Role::Utility,
        };
        let source = match source {
            "fault" => Source::Fault,
            "hidden-settings" => Source::HiddenSettings,
            "cache" => Source::Cache,
            "go" => Source::Go,
            "static" => Source::Static,
            "unloaded" => Source::Unloaded,
            "excluded" => Source::Excluded,
            "variable" => Source::Variable,
            "other-file" => Source::OtherFile,
            _ => Source::Unknown,
        };
        Some(Self {
            id: id.parse().ok()?,
            role,
            source,
            name: name.into(),
        })
    }
}

/// The processes of a member that shares the clock of its host.
pub(super) struct Survey {
    /// Whether /etc/ld.so.preload gives libfaketime to programs that start later.
    is_preloaded: bool,
    processes: Vec<Process>,
}

impl Survey {
    /// `None` if the member has its own clock.
    pub async fn take(target: &FaultTarget<'_>) -> Result<Option<Self>, Failure> {
        let inspection = shell_words::quote(include_str!("inspect.sh"));
        let script = format!("inspection={inspection}\n{}", include_str!("survey.sh"));
        let pattern = [target
            .machine
            .instance()
            .service
            .process
            .as_deref()
            .unwrap_or_default()];
        let ask = || call_function(target, &script, "survey_clocks", &pattern);
        let Some(first) = Self::parse(&ask().await?) else {
            return Ok(None);
        };
        if first
            .services()
            .iter()
            .all(|(name, source)| source.explain(name).is_none())
        {
            return Ok(Some(first));
        }
        // A health check that passes by, or a program that is still being loaded, is not a miss.
        Ok(Self::parse(&ask().await?).map(|mut second| {
            for process in &mut second.processes {
                if !first.processes.iter().any(|it| it.id == process.id) {
                    process.role = Role::Utility;
                }
            }
            second
        }))
    }

    fn parse(output: &str) -> Option<Self> {
        output.lines().any(|it| it == "shared").then(|| Self {
            is_preloaded: output.lines().any(|it| it == "preloaded"),
            processes: output.lines().filter_map(Process::parse).collect(),
        })
    }

    /// The programs with the strongest role. A worker that cannot be inspected is like its namesakes.
    pub fn services(&self) -> BTreeSet<(&str, Source)> {
        let all = || self.processes.iter();
        let strongest = all().map(|it| it.role).fold(Role::Other, Role::max);
        let is_known = |name: &str| all().any(|it| it.name == name && it.source != Source::Unknown);
        all()
            .filter(|it| match it.source {
                // Its sockets are hidden too, so it may be the one that listens.
                Source::Unknown => {
                    (it.role == strongest || (it.role, strongest) == (Role::Other, Role::Service))
                        && !is_known(&it.name)
                }
                _ => it.role == strongest,
            })
            .map(|it| (it.name.as_str(), it.source))
            .collect()
    }

    /// The reason and the remedy, if no process at all would follow the fault.
    pub(crate) fn find_obstacle(&self) -> Option<(String, &'static str)> {
        let services = self.services();
        let follows = |it: &Process| {
            matches!(
                it.source,
                Source::Fault | Source::HiddenSettings | Source::Cache
            )
        };
        if self.is_preloaded
            || self.processes.iter().any(follows)
            || services
                .iter()
                .any(|(_, source)| *source == Source::Unknown)
        {
            return None;
        }
        let first = services
            .iter()
            .find_map(|(name, source)| source.explain(name));
        first.or_else(|| Some(("no program follows libfaketime's offset".into(), PRELOAD)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn survey(lines: &[&str]) -> Survey {
        Survey::parse(&format!("shared\n{}", lines.join("\n"))).unwrap()
    }

    #[test]
    fn go_program_alone_is_an_obstacle() {
        let survey = survey(&["1 shell unloaded sh", "7 service go etcd"]);
        assert!(survey.find_obstacle().unwrap().0.contains("`etcd` is a Go"));
    }

    #[test]
    fn wrapper_does_not_stand_for_its_service() {
        let survey = survey(&[
            "6 shell fault run.sh",
            "7 other unloaded db",
            "8 service fault sleep",
        ]);
        assert_eq!(survey.find_obstacle(), None);
        assert_eq!(survey.services(), [("db", Source::Unloaded)].into());
    }

    #[test]
    fn process_of_the_suite_outranks_listeners() {
        let survey = survey(&["6 service go exporter", "7 named fault my db"]);
        assert_eq!(survey.services(), [("my db", Source::Fault)].into());
    }

    #[test]
    fn hidden_process_counts_only_without_a_namesake() {
        let survey = survey(&[
            "6 service fault web",
            "7 other unknown web",
            "8 other unknown db",
        ]);
        assert_eq!(
            survey.services(),
            [("db", Source::Unknown), ("web", Source::Fault)].into()
        );
    }
}
