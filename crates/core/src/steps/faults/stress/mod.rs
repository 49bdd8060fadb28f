//! `stress`.

use super::script::call_function;
use crate::step::*;

const SCRIPT: &str = include_str!("stress.sh");

#[derive(Serialize, Deserialize)]
pub(crate) struct Stress {
    /// The number of busy processes.
    pub cpu: u16,
    /// Bytes.
    pub memory: u64,
}

impl Declare for Stress {
    const FORM: Form = Form {
        meaning: "Takes processor time and memory from members.",
        declared_keys: keys! {
            /// Number of busy processes.
            cpu: U16, default "1; with `memory` 0";
            /// Bytes of memory that it takes, such as `200MB`.
            memory: TEXT_OR_NUMBER, default "0";
            FOR;
        },
        example: "- during: stress db\n  steps: [verify db]",
        ..Form::fault("stress MEMBERS")
    };

    fn read(fields: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        let memory = fields.size("memory").unwrap_or_default();
        let cpu = fields.number("cpu").unwrap_or(u16::from(memory == 0));
        if cpu > 256 || (cpu, memory) == (0, 0) {
            return Err(incomplete(
                "`stress` needs `cpu` from 1 to 256, or `memory`",
                "write `cpu: 2` or `memory: 200MB` below it",
            ));
        }
        Ok(Self { cpu, memory })
    }
}

impl DescribeFault for Stress {
    fn impact(&self) -> Impact {
        Impact::At(Site::Load)
    }

    fn require(&self, abilities: &Abilities<'_>) -> Result<(), Error> {
        abilities.require_linux_machine()
    }

    fn keys(&self) -> Vec<(&'static str, String)> {
        vec![
            ("cpu", self.cpu.to_string()),
            ("memory", self.memory.to_string()),
        ]
    }
}

#[async_trait]
impl Fault for Stress {
    fn harm(&self) -> Harm {
        if self.memory > 0 {
            Harm::Starves
        } else {
            Harm::Slows
        }
    }

    async fn set(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        self.call(target, "stress").await
    }

    async fn confirm(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        self.call(target, "confirm_stress").await
    }

    async fn undo(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        self.call(target, "undo_stress").await
    }
}

impl Stress {
    async fn call(&self, target: &FaultTarget<'_>, function: &str) -> Result<(), Failure> {
        let (cpu, memory) = (self.cpu.to_string(), self.memory.to_string());
        call_function(target, SCRIPT, function, &[&cpu, &memory]).await?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_planned;

    #[test]
    fn memory_alone_takes_no_processor() {
        assert_planned("{step: stress a, memory: 1KB}", "cpu: 0, memory: 1000");
    }
}
