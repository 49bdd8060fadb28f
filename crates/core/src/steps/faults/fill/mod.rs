//! `fill`.

use banquet_sdk::InsideFault;

use super::script::call_function;
use crate::step::*;

const SCRIPT: &str = include_str!("fill.sh");

#[derive(Serialize, Deserialize)]
pub(crate) struct Fill {
    pub path: String,
    /// Bytes.
    pub free: u64,
}

impl Declare for Fill {
    const FORM: Form = Form {
        meaning: "Fills a disk of members.",
        declared_keys: keys! {
            /// A directory on the disk. In a container or sandbox, it must be on a tmpfs or loop device with at most 1 GiB free.
            path: Titled("text", &NAMES);
            /// Bytes that stay free, such as `1MB`.
            free: TEXT_OR_NUMBER, default "0";
            FOR;
        },
        example: "- during: {step: fill db, path: /data}\n  steps: [verify db]",
        needs: Some("path: /data"),
        ..Form::fault("fill MEMBERS")
    };

    fn read(fields: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        let free = fields.size("free").unwrap_or_default();
        let path = fields.text("path").filter(|it| it.starts_with('/'));
        let path = path.ok_or_else(|| {
            incomplete(
                "`fill` needs the whole `path` of a directory",
                "write `path: /data` below it",
            )
        })?;
        Ok(Self { path, free })
    }
}

impl DescribeFault for Fill {
    fn impact(&self) -> Impact {
        Impact::At(Site::System)
    }

    fn require(&self, abilities: &Abilities<'_>) -> Result<(), Error> {
        abilities.require_linux_machine()?;
        abilities.require_inside(&InsideFault::Fill(self.path.clone()))
    }

    fn keys(&self) -> Vec<(&'static str, String)> {
        vec![
            ("path", format!("{:?}", self.path)),
            ("free", self.free.to_string()),
        ]
    }
}

#[async_trait]
impl Fault for Fill {
    async fn set(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        self.call(target, "fill").await
    }

    async fn confirm(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        self.call(target, "confirm_fill").await
    }

    async fn undo(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        self.call(target, "undo_fill").await
    }
}

impl Fill {
    async fn call(&self, target: &FaultTarget<'_>, function: &str) -> Result<(), Failure> {
        call_function(
            target,
            SCRIPT,
            function,
            &[&self.path, &self.free.to_string()],
        )
        .await?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_refused;

    #[test]
    fn relative_path_is_refused() {
        assert_refused("{step: fill a, path: data}", "needs the whole `path`");
    }
}
