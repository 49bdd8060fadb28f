//! A build with the engine's BuildKit, through `POST /build?version=2`.
//!
//! There is no session in which BuildKit could ask us for credentials, so the caller pulls the
//! images first. The context is the same archive that the classic builder gets.

use crate::engine::client::lock;
use std::fs::File;
use std::sync::Mutex;

use bollard::Docker;
use bollard::errors::Error;
use bollard::query_parameters::{BuildImageOptions, BuilderVersion};
use futures::{Stream, TryStreamExt};
use serde_json::Value;
use tokio::io::AsyncBufReadExt;
use tokio_util::io::{ReaderStream, StreamReader};

use super::progress::Progress;

/// The output of the build, in pieces of any length.
///
/// bollard's `build_image` cannot decode BuildKit's messages without a gRPC stack. So the request
/// replaces that of `export_image`, which returns the response as it is, over any transport.
pub fn build(
    docker: &Docker,
    mut options: BuildImageOptions,
    archive: File,
) -> impl Stream<Item = Result<String, Error>> + use<> {
    options.version = BuilderVersion::BuilderBuildKit;
    let (query, archive) = (query(&options), Mutex::new(Some(archive)));
    let client = crate::engine::requests::modified(docker, move |mut request| {
        let uri = request.uri().to_string();
        let uri = uri.replace("/images/-/get", &format!("/build?{query}"));
        let archive = lock(&archive).take();
        if let (Ok(uri), Some(archive)) = (uri.parse(), archive) {
            let body = ReaderStream::with_capacity(tokio::fs::File::from_std(archive), 64 * 1024);
            *request.method_mut() = hyper::Method::POST;
            *request.uri_mut() = uri;
            *request.body_mut() = bollard::body_try_stream(body);
            let tar = hyper::header::HeaderValue::from_static("application/x-tar");
            request.headers_mut().insert("Content-Type", tar);
        }
        request
    });
    let response = client.export_image("-").map_err(std::io::Error::other);
    let state = (StreamReader::new(response).lines(), Progress::default());
    futures::stream::try_unfold(state, |(mut lines, mut progress)| async {
        let line = lines.next_line().await;
        let Some(line) = line.map_err(|error| error.downcast().unwrap_or_else(Error::from))? else {
            return Ok(None);
        };
        let message: Value = serde_json::from_str(&line).unwrap_or_default();
        let error = message["errorDetail"]["message"].as_str();
        if let Some(error) = error.or(message["error"].as_str()) {
            let error = error.to_owned();
            return Err(Error::DockerStreamError { error });
        }
        let text = match message["aux"].as_str() {
            Some(trace) => progress.render(trace),
            None => message["stream"].as_str().unwrap_or_default().to_owned(),
        };
        Ok(Some((text, (lines, progress))))
    })
}

fn query(options: &BuildImageOptions) -> String {
    let mut query = form_urlencoded::Serializer::new(String::new());
    for (name, value) in serde_json::json!(options).as_object().into_iter().flatten() {
        match value {
            Value::Null => &mut query,
            Value::String(text) => query.append_pair(name, text),
            other => query.append_pair(name, &other.to_string()),
        };
    }
    query.finish()
}
