//! Lets the variables of a command for an upgrade, and its edits of files such as `.env`, change the services.

use banquet_sdk::{Error, Result};
use banquet_stack::compose::Outline;
use banquet_stack::compose::model::{Definition, Model};

/// Gives the members in `copy` the differences between the release as it was `before` the command, and as it is `now`.
pub fn amend(copy: &mut Model, outline: &Outline, before: &Model, now: &Model) -> Result<()> {
    for (service, member) in outline.members() {
        let name = &service.name;
        let (Some(old), Some(target)) = (before.services.get(name), copy.services.get_mut(member))
        else {
            continue;
        };
        let new = now.services.get(name).cloned().unwrap_or_default();
        let mut amended = Definition {
            image: new.image.clone(),
            ..old.clone()
        };
        take_values(&mut amended, &new);
        if let Some((amended, new)) = amended.build.as_mut().zip(new.build.as_ref()) {
            amended.args.clone_from(&new.args);
            amended.labels.clone_from(&new.labels);
            amended.tags.clone_from(&new.tags);
        }
        if amended != new {
            return Err(Error::unsupported(format!(
                "the variables or edits of this command change more than the image, environment, command, labels or build arguments of {name}. \
                 Name such variables in the release, or set them before the kitchen starts."
            )));
        }
        if new != *old {
            take_values(target, &new);
        }
        // The copy has its own names for built images.
        let builder = new.image.as_ref().and_then(|image| now.find_builder(image));
        let build = new
            .build
            .as_ref()
            .or_else(|| now.services[builder?].build.as_ref());
        if let Some((target, build)) = target.build.as_mut().zip(build) {
            target.args.clone_from(&build.args);
            target.labels.extend(build.labels.clone());
        } else if new.image != old.image {
            target.image = new.image;
            target.build = None;
            target.pull_policy = new.pull_policy;
        }
    }
    Ok(())
}

fn take_values(target: &mut Definition, new: &Definition) {
    target.environment.clone_from(&new.environment);
    target.entrypoint.clone_from(&new.entrypoint);
    target.command.clone_from(&new.command);
    target.labels.extend(new.labels.clone());
}
