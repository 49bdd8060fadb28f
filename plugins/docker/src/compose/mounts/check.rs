//! Looks at copies from inside a container, with the mounts that the services will get. A proxy in front
//! of the engine can change their paths, and the engine then mounts an empty directory without a word.

use banquet_helper::copy_protocol::{Report, Shape};
use banquet_sdk::{Error, Result};

use super::copies::Place;
use super::file_helper::FileHelper;

/// A place that services mount, and what the copier has left there.
pub type Expectation = (Place, Shape);

pub async fn check_from_inside(helper: FileHelper<'_>, expected: &[Expectation]) -> Result<()> {
    if expected.is_empty() || crate::helper::missing_program().is_some() {
        return Ok(());
    }
    let mut arguments = vec!["describe".to_owned()];
    let mut mounts = Vec::new();
    for (index, (place, _)) in expected.iter().enumerate() {
        let target = format!("/copies/{index}");
        mounts.push(place.describe_mount(&target));
        arguments.push(target);
    }
    let mut reports = helper.start(mounts, &arguments).await?;
    for (_, shape) in expected {
        let seen = reports.next().await?;
        let is_right = matches!(seen, Some(Report::Part(_, seen)) if seen == *shape);
        if !is_right {
            return Err(Error::machine(
                "the engine mounts something else in its place",
            ));
        }
    }
    Ok(())
}
