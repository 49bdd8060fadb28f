//! A saved disk is an image with the tags of its instance and its snapshot.

use std::time::Duration;

use aws_sdk_ec2::types::{Filter, Image, ImageState, ResourceType};
use banquet_sdk::{Context, Disk, Error, Result, State};
use banquet_sdk_tools::provider::cloud::labels;

use crate::client::Account;
use crate::machine::ID;
use crate::settings::Settings;
use crate::tags::{self, Owner};

pub const SNAPSHOT: &str = "org.banquet.snapshot";
/// Who logs in: the name of the new image does not say which system it has.
pub const USERNAME: &str = "org.banquet.username";

const SAVE_WITHIN: Duration = Duration::from_secs(3600);

pub async fn save(
    account: &Account,
    cx: &Context,
    settings: &Settings,
    state: &State,
    disk: &Disk,
) -> Result<()> {
    let mut all = labels::of(&cx.identity);
    all.insert(SNAPSHOT.into(), disk.snapshot.clone());
    all.extend(state.str("username").map(|it| (USERNAME.into(), it.into())));
    let id = state.str(ID).unwrap_or_default();
    let request = account
        .client
        .create_image()
        .instance_id(id)
        .name(format!("banquet-{}-{id}", disk.snapshot))
        .no_reboot(true)
        .tag_specifications(tags::specification(ResourceType::Image, &all));
    request
        .send()
        .await
        .map_err(account.doing("save the machine as an image"))?;
    let look = || async {
        match find(account, cx, disk).await?.and_then(|it| it.state) {
            Some(ImageState::Available) => Ok(Some(())),
            None | Some(ImageState::Pending) => Ok(None),
            Some(other) => Err(Error::machine(format!(
                "the image of the machine is {other}"
            ))),
        }
    };
    cx.poll(
        "saving the machine",
        settings.retryable_sleep.0,
        SAVE_WITHIN,
        look,
    )
    .await
}

pub async fn find(account: &Account, cx: &Context, disk: &Disk) -> Result<Option<Image>> {
    let mut filters = Owner(cx.identity.clone()).machines();
    filters.push(tags::filter(&format!("tag:{SNAPSHOT}"), [&disk.snapshot]));
    Ok(list(account, filters).await?.pop())
}

pub async fn list(account: &Account, filters: Vec<Filter>) -> Result<Vec<Image>> {
    let answer = account
        .client
        .describe_images()
        .owners("self")
        .set_filters(Some(filters))
        .send()
        .await;
    Ok(answer
        .map_err(account.doing("list the saved images"))?
        .images
        .unwrap_or_default())
}

/// Removes an image with the snapshots of its volumes.
pub async fn remove(account: &Account, id: &str) -> Result<()> {
    let request = account
        .client
        .deregister_image()
        .image_id(id)
        .delete_associated_snapshots(true);
    request
        .send()
        .await
        .map(drop)
        .map_err(account.doing("remove the saved image"))
}
