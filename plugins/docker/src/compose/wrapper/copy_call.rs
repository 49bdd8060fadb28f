//! Hands a command of Compose to the real one, with a file that describes the copy.

use std::collections::{BTreeMap, HashSet};
use std::io;
use std::path::Path;

use banquet_stack::compose::Model;
use banquet_system::os::socket;
use banquet_system::tasks::block_on_own_thread;
use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::Request;
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};

use super::arguments::Arguments;
use super::redirection::Redirection;
use crate::compose::build_context::Contexts;
use crate::compose::on_demand::{self, Demand};
use crate::compose::stored_file::write_model;

const BUILDING_COMMANDS: [&str; 4] = ["build", "create", "run", "up"];

#[derive(Debug, Default)]
pub struct CopyCall {
    /// The words up to the command, without those that choose the project.
    pub global: Vec<String>,
    pub command: String,
    /// They name members in place of services.
    pub arguments: Arguments,
    /// The services that it names and the copy lacks.
    pub on_demand: Vec<String>,
    pub is_upgrade: bool,
    /// Those that the calling script has set.
    pub variables: BTreeMap<String, String>,
}

impl CopyCall {
    /// The arguments of the real program. `model` is that of the copy, and `scratch` a new directory.
    pub fn prepare(
        mut self,
        redirection: &Redirection,
        model: &mut Model,
        scratch: &Path,
    ) -> io::Result<Vec<String>> {
        let original = model.clone();
        let is_building = BUILDING_COMMANDS.contains(&self.command.as_str());
        if !self.on_demand.is_empty() || (self.is_upgrade && is_building) {
            let demand = Demand {
                services: self.on_demand.clone(),
                release: model.kitchen.release.clone(),
                variables: self.is_upgrade.then(|| self.variables.clone()),
            };
            let asking = async || ask_guard(&redirection.detour.guard_socket, &demand).await;
            *model = block_on_own_thread(asking).map_err(io::Error::other)??;
        }
        if self.is_upgrade {
            self.protect_images(model);
        }
        let mut services = model.services.values();
        let may_build = self.is_upgrade
            || self.arguments.has(&["--build"])
            || services.any(|service| service.pull_policy.as_deref() == Some("build"));
        if may_build && is_building {
            self.build_each_image_once(model);
            let names: Vec<String> = model.services.keys().cloned().collect();
            let names: Vec<&str> = names.iter().map(String::as_str).collect();
            Contexts::new(&redirection.kitchen_dir, scratch).redirect(model, &names)?;
        }
        let mut file = redirection.find_file(self.is_upgrade).to_owned();
        if *model != original {
            file = scratch.join("compose.json");
            write_model(&file, model)?;
        }
        let mut words = self.global;
        let directory = redirection.files.first().and_then(|first| first.parent());
        words.extend(directory.map(|path| format!("--project-directory={}", path.display())));
        let env_files = redirection.env_files.iter();
        words.extend(env_files.map(|file| format!("--env-file={}", file.display())));
        words.push(format!("--project-name={}", redirection.copy_name));
        words.push(format!("--file={}", file.display()));
        Ok([words, vec![self.command], self.arguments.into_words()].concat())
    }

    /// The tags of the images that the kitchen has not built are the user's, and its own are in no registry.
    fn protect_images(&mut self, model: &mut Model) {
        self.arguments.take(&["--push"]);
        if self.command != "build" {
            self.arguments.take(&["--pull"]);
        }
        if !self.arguments.take(&["--rmi"]).is_empty() {
            self.arguments
                .options
                .push(("--rmi".into(), Some("all".into())));
            for service in model
                .services
                .values_mut()
                .filter(|service| service.build.is_none())
            {
                service.image = Some(format!("{}-no-image", model.name));
            }
        }
    }

    /// Replicas are services with one tag, which two builds cannot write at once.
    fn build_each_image_once(&self, model: &mut Model) {
        let builds = model
            .services
            .values()
            .filter_map(|service| service.build.as_ref());
        let contexts: Vec<String> = builds
            .flat_map(|build| build.additional_contexts.values())
            .filter_map(|context| Some(context.strip_prefix("service:")?.into()))
            .collect();
        let mut services: Vec<_> = model.services.iter_mut().collect();
        services.sort_by_key(|(name, _)| {
            (
                !self.arguments.operands.contains(name),
                !contexts.contains(name),
            )
        });
        let mut images = HashSet::new();
        for (name, service) in services {
            if service.build.is_some()
                && !images.insert(service.image.clone())
                && !contexts.contains(name)
            {
                service.build = None;
                service.pull_policy = Some("never".into());
            }
        }
    }
}

/// The time limit is that of the calling step.
async fn ask_guard(address: &Path, demand: &Demand) -> io::Result<Model> {
    let stream = TokioIo::new(socket::connect(address).await?);
    let handshake = hyper::client::conn::http1::handshake(stream).await;
    let (mut sender, connection) = handshake.map_err(io::Error::other)?;
    let request =
        Request::post(on_demand::PATH).body(Full::<Bytes>::from(json!(demand).to_string()));
    let request = request.map_err(io::Error::other)?;
    let asking = async move {
        sender
            .send_request(request)
            .await?
            .into_body()
            .collect()
            .await
    };
    let (body, ()) = tokio::try_join!(asking, connection).map_err(io::Error::other)?;
    let answer: Value = serde_json::from_slice(&body.to_bytes())?;
    if let Some(message) = answer["message"].as_str() {
        return Err(io::Error::other(message));
    }
    Model::from_json(answer).map_err(io::Error::other)
}
