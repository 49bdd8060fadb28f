//! Puts the negotiated version of the API into each request, because bollard drops it. Without it, an
//! engine that is newer than this program would answer in a format that it may not know.

use banquet_system::trace::Call;
use bollard::{BollardRequest, Docker};
use hyper::Uri;

/// A client that applies `change` to each request, and then adds the version. A client has only one
/// such function, so every change of requests must go through here.
pub fn modified(
    docker: &Docker,
    change: impl Fn(BollardRequest) -> BollardRequest + Send + Sync + 'static,
) -> Docker {
    let prefix = format!("/v{}", docker.client_version());
    docker.clone().with_request_modifier(move |request| {
        let mut request = change(request);
        trace(&mut request);
        if let Some(uri) = with_prefix(request.uri(), &prefix) {
            *request.uri_mut() = uri;
        }
        request
    })
}

/// bollard has no hook for responses. hyper drops this callback when the head of the response has arrived.
fn trace(request: &mut BollardRequest) {
    if let Some(call) =
        Call::begin(|| format!("docker {} {}", request.method(), request.uri().path()))
    {
        hyper::ext::on_informational(request, move |_| {
            let _running = &call;
        });
    }
}

/// None if the path has the prefix already.
fn with_prefix(uri: &Uri, prefix: &str) -> Option<Uri> {
    let rest = uri
        .path_and_query()
        .filter(|it| !it.path().starts_with(prefix))?;
    let mut parts = uri.clone().into_parts();
    parts.path_and_query = Some(format!("{prefix}{rest}").parse().ok()?);
    Uri::from_parts(parts).ok()
}
