//! `hide`: a file disappears for a while.

use crate::step::*;

#[derive(Serialize, Deserialize)]
pub(crate) struct Hide {
    path: String,
}

impl Declare for Hide {
    const FORM: Form = Form {
        meaning: "Hides a file of members.",
        declared_keys: keys! {
            /// The file on the member.
            path: Text;
            FOR;
        },
        example: "- {step: hide db, path: /etc/db.conf, for: 5s}",
        needs: Some("path: /etc/hosts"),
        ..Form::fault("hide MEMBERS")
    };

    fn read(fields: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        let missing = || incomplete("`hide` without a `path`", "write `path: FILE` below it");
        let path = fields.text("path").ok_or_else(missing)?;
        Ok(Self { path })
    }
}

impl DescribeFault for Hide {
    fn impact(&self) -> Impact {
        Impact::At(Site::System)
    }

    fn require(&self, abilities: &Abilities<'_>) -> Result<(), Error> {
        abilities.require_linux_machine()
    }

    fn keys(&self) -> Vec<(&'static str, String)> {
        vec![("path", format!("{:?}", self.path))]
    }
}

#[async_trait]
impl Fault for Hide {
    async fn set(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        let script = r#"mv -- "$1" "$1.$2""#;
        target.run_script(script, &[&self.path, target.tag]).await?;
        Ok(())
    }

    async fn undo(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        let script = r#"[ ! -e "$1.$2" ] || mv -- "$1.$2" "$1""#;
        target.run_script(script, &[&self.path, target.tag]).await?;
        Ok(())
    }
}
