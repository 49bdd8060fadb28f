//! Puts each copy where it behaves most like its source.
//!
//! That is usually a volume. A source on a laptop's file sharing is copied within that file sharing, because
//! no volume lets every user be the owner, or ignores case. An engine before version 26 cannot mount a part
//! of a volume, so it gets the volume's path. If a container does not see the copy there, as in WSL, the
//! copy goes to the workstation too.

use std::path::Path;
use std::time::SystemTime;

use banquet_helper::copy_protocol::{SINGLE_FILE, Shape, Sharing};
use banquet_sdk::{Context, Error, ErrorKind, Result};
use banquet_stack::compose::{Model, Outline};
use bollard::models::VolumeCreateRequest;

use super::check::{Expectation, check_from_inside};
use super::copies::{Copies, Place, PrivateCopy};
use super::file_helper::FileHelper;
use super::policy::{Policy, join};
use super::requests::{Request, list_requests};
use super::sharing::{describe_source, find_user, list_foreign_containers};
use super::transfer::{Job, Outcome, Transfers};
use super::{users, workstation};
use crate::compose::isolation::resource_name;
use crate::containers::labels;

/// The version of the engine's API that can mount a part of a volume.
const SUBPATH_API: (usize, usize) = (1, 45);

pub struct Placement<'a> {
    pub helper: FileHelper<'a>,
    pub cx: &'a Context,
    pub policy: &'a Policy,
    pub model: &'a Model,
    pub compose_has_subpaths: bool,
    pub copies: &'a mut Copies,
    pub began: SystemTime,
}

#[derive(Clone, Copy)]
enum Destination {
    Volume,
    Workstation,
}

/// A copy that is not checked yet.
struct Candidate {
    request: Request,
    place: Place,
    expected: Vec<Expectation>,
}

/// The requests that one attempt has not fulfilled.
#[derive(Default)]
struct Remainder {
    declined: Vec<Request>,
    /// A container does not see their copies.
    unseen: Vec<Request>,
    reason: Option<Error>,
}

impl Placement<'_> {
    /// Makes the copies that are still missing.
    pub async fn complete(&mut self, outline: &Outline) -> Result<()> {
        let mut own_directories = vec![self.cx.kitchen_dir.clone()];
        own_directories.extend(workstation::find_root());
        let mut requests = list_requests(
            self.model,
            outline,
            self.policy,
            self.copies,
            &own_directories,
        );
        if requests.is_empty() {
            return Ok(());
        }
        self.announce(&requests).await?;
        for request in &mut requests {
            request.user = users::find_written_user(self.model, &request.services);
        }
        let plain = self
            .attempt(requests, Destination::Volume, Sharing::Decline)
            .await?;
        let homeless = self.copy_within_file_sharing(plain.declined).await?;
        let imitated = self
            .attempt(homeless, Destination::Volume, Sharing::Imitate)
            .await?;
        let unseen = [plain.unseen, imitated.unseen].concat();
        let last = self
            .attempt(unseen, Destination::Workstation, Sharing::Imitate)
            .await?;
        last.reason.map_or(Ok(()), Err)
    }

    async fn announce(&self, requests: &[Request]) -> Result<()> {
        let containers = list_foreign_containers(self.helper.engine).await?;
        for request in requests.iter().filter(|request| !request.exists) {
            let name = describe_source(self.policy, &request.source);
            let starts_empty = request
                .emptied
                .iter()
                .any(|part| part.as_os_str().is_empty());
            let text = match find_user(self.policy, &request.source, &containers) {
                _ if starts_empty => format!("the copy of {name} starts empty"),
                Some(user) => format!(
                    "copying {name}; the container {user} uses it, so the copy may be inconsistent"
                ),
                None => format!("copying {name}"),
            };
            self.cx.note(text).await;
        }
        Ok(())
    }

    /// Returns the requests for which that is not possible, with their users.
    async fn copy_within_file_sharing(&mut self, requests: Vec<Request>) -> Result<Vec<Request>> {
        let attempt = self.attempt(requests.clone(), Destination::Workstation, Sharing::Keep);
        let mut homeless = match attempt.await {
            Ok(remainder) => [remainder.declined, remainder.unseen].concat(),
            Err(error) if error.kind == ErrorKind::Config => return Err(error),
            Err(error) => {
                let text = format!(
                    "using volumes, because the workstation cannot hold the copies: {}",
                    error.message
                );
                self.cx.note(text).await;
                requests
            }
        };
        for request in &mut homeless {
            request.user =
                users::find_common_user(self.helper.engine, self.cx, self.model, &request.services)
                    .await?;
        }
        Ok(homeless)
    }

    async fn attempt(
        &mut self,
        requests: Vec<Request>,
        destination: Destination,
        sharing: Sharing,
    ) -> Result<Remainder> {
        let mut remainder = Remainder::default();
        if requests.is_empty() {
            return Ok(remainder);
        }
        let mut jobs = Vec::new();
        for request in requests {
            jobs.push(self.create_destination(request, destination).await?);
        }
        let transfers = Transfers {
            helper: self.helper,
            cx: self.cx,
            policy: self.policy,
            volumes: &self.model.volumes,
            jobs: &jobs,
            sharing,
        };
        let (outcomes, is_from_inside) = transfers.run().await?;
        let mut candidates = Vec::new();
        for (job, outcome) in jobs.into_iter().zip(outcomes) {
            match outcome {
                Outcome::Copied(shapes) => {
                    candidates.push(self.describe_copy(job, &shapes, is_from_inside)?);
                }
                Outcome::Declined => remainder.declined.push(job.request),
                Outcome::Special => self.copies.special.extend([job.request.source]),
            }
        }
        self.accept_visible(candidates, &mut remainder).await?;
        Ok(remainder)
    }

    async fn create_destination(&self, request: Request, destination: Destination) -> Result<Job> {
        let identity = &self.cx.identity;
        if let Destination::Workstation = destination {
            let directory = workstation::create_directory(identity, &request.source)?;
            return Ok(Job {
                request,
                place: Place::Path(directory.clone()),
                directory,
            });
        }
        let name = resource_name(identity, &request.source.copy_name());
        let engine = self.helper.engine;
        let mut volume = engine.asked.inspect_volume(&name).await;
        if volume.is_err() {
            let options = VolumeCreateRequest {
                name: Some(name.clone()),
                labels: Some(labels::of_cluster(identity)),
                ..VolumeCreateRequest::default()
            };
            volume = engine.docker.create_volume(options).await;
        }
        let volume = volume.map_err(engine.doing("create the volume of a private mount"))?;
        Ok(Job {
            request,
            place: Place::Volume {
                name,
                subpath: String::new(),
            },
            directory: volume.mountpoint,
        })
    }

    fn describe_copy(&self, job: Job, shapes: &[Shape], is_from_inside: bool) -> Result<Candidate> {
        let Job {
            request,
            place: destination,
            directory,
        } = job;
        let is_file = shapes.first() == Some(&Shape::File);
        let mut place = destination.clone();
        if (is_file || request.parts.len() > 1) && !self.has_subpaths() {
            place = Place::Path(directory);
        }
        if is_file {
            place = place.join(SINGLE_FILE);
        }
        let mut expected = Vec::new();
        for (part, &shape) in request.parts.iter().zip(shapes) {
            if let (Shape::Missing, Some(service)) = (shape, request.required.get(part)) {
                let path = join(&request.source.to_string(), Path::new(part));
                let message = format!("the service {service} mounts {path}, which does not exist");
                return Err(
                    Error::new(ErrorKind::Config, message).hint("Create the path, or correct it.")
                );
            }
            let has_inner_part = request
                .parts
                .iter()
                .any(|other| other != part && Path::new(other).starts_with(part));
            let shape = match shape {
                _ if has_inner_part => Shape::Directory,
                Shape::Missing => Shape::EmptyDirectory,
                other => other,
            };
            expected.push((place.join(part), shape));
        }
        // The helper has written through this very mount.
        expected.retain(|(place, _)| !(is_from_inside && *place == destination));
        Ok(Candidate {
            request,
            place,
            expected,
        })
    }

    async fn accept_visible(
        &mut self,
        candidates: Vec<Candidate>,
        remainder: &mut Remainder,
    ) -> Result<()> {
        let all: Vec<Expectation> = candidates
            .iter()
            .flat_map(|candidate| candidate.expected.clone())
            .collect();
        let is_any_unseen = check_from_inside(self.helper, &all).await.is_err();
        for Candidate {
            request,
            place,
            expected,
        } in candidates
        {
            if is_any_unseen && let Err(error) = check_from_inside(self.helper, &expected).await {
                let name = describe_source(self.policy, &request.source);
                let error = error.while_doing(format!(
                    "look at the copy of {name} from inside a container"
                ));
                // Services have written to it, so it cannot move.
                if request.exists {
                    return Err(error.hint("Run `kitchen destroy`, and create the cluster again."));
                }
                remainder.reason =
                    Some(error.hint("Use Docker 26 or later, or mount it with `:ro`."));
                remainder.unseen.push(request);
                continue;
            }
            let Request { source, parts, .. } = request;
            let earlier = self
                .copies
                .complete
                .iter()
                .find(|copy| copy.source == source);
            let copied_at = earlier.map_or(Some(self.began), |copy| copy.copied_at);
            self.copies.complete.retain(|copy| copy.source != source);
            self.copies.complete.push(PrivateCopy {
                source,
                place,
                parts,
                copied_at,
            });
        }
        Ok(())
    }

    fn has_subpaths(&self) -> bool {
        let api = self.helper.engine.asked.client_version();
        self.compose_has_subpaths && (api.major_version, api.minor_version) >= SUBPATH_API
    }
}
