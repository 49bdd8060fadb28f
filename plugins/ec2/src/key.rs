//! The temporary key pair of a run, in the account.

use aws_sdk_ec2::primitives::Blob;
use aws_sdk_ec2::types::{KeyPairInfo, ResourceType};
use banquet_sdk::{Context, Result};
use banquet_sdk_tools::provider::cloud::key::{KeyPair, forget};

use crate::client::Account;
use crate::errors::{Cause, Refusal};
use crate::tags::{Owner, specification};

/// State key, as kitchen-ec2's.
pub const NAME: &str = "auto_key_id";

/// Sends the public half. EC2 may know it already.
pub async fn import(key: &KeyPair, account: &Account, owner: &Owner) -> Result<()> {
    match ask(key, account, owner).await {
        Err(refusal) if refusal.cause() == Cause::Duplicate => {}
        Err(refusal) if refusal.code == "UnauthorizedOperation" => {
            return Err(account.error("import the key pair", &refusal).hint(
                "Allow ec2:ImportKeyPair (kitchen-ec2 needs ec2:CreateKeyPair instead), or set \
                 `aws_ssh_key_id`.",
            ));
        }
        done => return done.map_err(account.doing("import the key pair")),
    }
    if !key.fresh {
        return Ok(());
    }
    let old = account.client.delete_key_pair().key_name(&key.name);
    let gone = old.send().await;
    gone.map_err(account.doing("remove the key pair of the same name"))?;
    let done = ask(key, account, owner).await;
    done.map_err(account.doing("import the key pair"))
}

async fn ask(key: &KeyPair, account: &Account, owner: &Owner) -> Result<(), Refusal> {
    let tags = specification(ResourceType::KeyPair, &owner.of_shared());
    let request = account
        .client
        .import_key_pair()
        .key_name(&key.name)
        .public_key_material(Blob::new(key.public.as_bytes()))
        .tag_specifications(tags);
    request.send().await?;
    Ok(())
}

/// The pairs that bear the tags of what `owner` shares.
pub async fn tagged(
    account: &Account,
    filters: Vec<aws_sdk_ec2::types::Filter>,
) -> Result<Vec<KeyPairInfo>> {
    let request = account.client.describe_key_pairs();
    let answer = request.set_filters(Some(filters)).send().await;
    let answer = answer.map_err(account.doing("list the key pairs"))?;
    Ok(answer.key_pairs.unwrap_or_default())
}

/// Removes every pair of `owner`, and their private keys.
pub async fn remove(account: &Account, cx: &Context, owner: &Owner) -> Result<()> {
    for pair in tagged(account, owner.shared()).await? {
        remove_one(account, cx, pair.key_name().unwrap_or_default()).await?;
    }
    // One that was made and never imported.
    forget(cx, &owner.shared_name())
}

/// Removes a pair and its private key. Gone already is success.
pub async fn remove_one(account: &Account, cx: &Context, name: &str) -> Result<()> {
    let asked = account.client.delete_key_pair().key_name(name).send();
    match asked.await.map_err(Refusal::from) {
        Err(refusal) if refusal.cause() != Cause::Absent => {
            Err(account.error("remove the key pair", &refusal))
        }
        _ => forget(cx, name),
    }
}
