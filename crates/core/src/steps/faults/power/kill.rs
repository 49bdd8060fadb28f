//! `kill`: cuts the power, or with `process` sends a signal.

use banquet_sdk::Power;
use banquet_sdk::values::parse_signal;

use super::options::{NEW_ADDRESS, PowerOptions};
use super::stop::Stop;
use crate::step::*;
use crate::steps::faults::process::{PROCESS, Signal};

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Kill(pub PowerOptions);

impl Declare<Box<dyn Fault>> for Kill {
    const FORM: Form = Form {
        meaning: "Cuts the power of members. With `process`, it kills only these processes. A \
                  container or sandbox keeps the writes that were not synced; the driver `qemu` \
                  loses them.",
        declared_keys: keys! {
            FOR; PROCESS;
            /// KILL, TERM, INT, QUIT, ABRT, SEGV, HUP, USR1 or USR2, for `process`. `SIGTERM` and `15`
            /// also work.
            signal: TEXT_OR_NUMBER, default "KILL";
            /// Peers get no FIN and no RST, so their connections stay half open.
            silent: Flag, default "false";
            NEW_ADDRESS;
        },
        example: "- {step: kill web1, for: 2s}\n- verify web1",
        ..Form::fault("kill MEMBERS")
    };

    fn read(fields: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Box<dyn Fault>, Incomplete> {
        let signal = read_signal(fields);
        let options = PowerOptions::read(fields, &Self::FORM);
        match (Signal::read(fields, signal.unwrap_or("KILL")), signal) {
            (Some(process), _) => match options.keys().first() {
                None => Ok(process.into()),
                Some((key, _)) => Err(incomplete(
                    format!("`{key}` is for a whole machine, and not for a `process`"),
                    "remove one of the two keys",
                )),
            },
            (None, None) => Ok(Self(options).into()),
            (None, Some(_)) => Err(incomplete(
                "`signal` without `process`",
                "write `process: NAME` beside it",
            )),
        }
    }
}

impl DescribeFault for Kill {
    fn impact(&self) -> Impact {
        Impact::Off
    }

    fn require(&self, abilities: &Abilities<'_>) -> Result<(), Error> {
        abilities.require_power(Power::Kill, &[Power::Stop, Power::Reboot])?;
        abilities.require_power_to_undo(Power::Start)?;
        self.0.require(abilities)
    }

    fn keys(&self) -> Vec<(&'static str, String)> {
        self.0.keys()
    }

    fn changes_address(&self) -> bool {
        self.0.new_address
    }
}

#[async_trait]
impl Fault for Kill {
    async fn prepare(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        target.machine.mark_logs().await;
        target.record_kill(false);
        Ok(())
    }

    async fn set(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        if self.0.silent {
            target.kill_silently().await
        } else {
            target.switch(Power::Kill).await
        }
    }

    async fn undo(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        Stop::default().undo(target).await
    }
}

/// The signals that `kill` can send.
const SIGNALS: [&str; 9] = [
    "KILL", "TERM", "INT", "QUIT", "ABRT", "SEGV", "HUP", "USR1", "USR2",
];

fn read_signal(fields: &mut Fields<'_, '_>) -> Option<&'static str> {
    let (node, text) = (fields.take("signal")?, fields.text("signal")?);
    let name = parse_signal(&text).unwrap_or_default();
    let found = SIGNALS.into_iter().find(|it| *it == name);
    found.or_else(|| fields.wrong("signal", node, &format!("one of {}", SIGNALS.join(", "))))
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::{assert_planned, assert_refused};

    #[test]
    fn signal_needs_a_process() {
        assert_refused("{step: kill a, signal: TERM}", "`signal` without `process`");
    }

    #[test]
    fn signal_may_be_a_number() {
        assert_planned(
            "{step: kill a, process: db, signal: 15}",
            r#"kill, process: "db", signal: TERM"#,
        );
    }
}
