//! Downloads with progress, resumption and a checksum.

use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use banquet_sdk::{Context, Error, ErrorKind, Result};
use banquet_sdk_tools::provider::cloud::back_off;
use banquet_sdk_tools::provider::http::{Link, Response, StreamedBody, Tls, Uri};
use banquet_system::private;

use super::cache;
use super::checksum::Checksum;
use crate::store::files::failed_to;

/// For connecting, for the head of an answer, and for each pause in its body.
const PATIENCE: Duration = Duration::from_secs(60);
const MOST_REDIRECTS: usize = 10;
/// Attempts in a row that bring no further byte.
const MOST_FAILURES: u32 = 4;
const LONGEST_TEXT: usize = 4 << 20;
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);

pub fn is_url(text: &str) -> bool {
    text.contains("://")
}

pub fn parse_url(text: &str) -> Result<Uri, String> {
    let url: Uri = text
        .parse()
        .map_err(|error| format!("it is not a URL: {error}"))?;
    if !matches!(url.scheme_str(), Some("http" | "https")) {
        return Err("only http and https are supported".into());
    }
    if url.authority().is_some_and(|it| it.as_str().contains('@')) {
        return Err("a user or password in a URL is not supported".into());
    }
    Ok(url)
}

/// The URL without its query, which may hold a token.
fn shown(url: &str) -> &str {
    url.split('?').next().unwrap_or(url)
}

/// Downloads `url` unless the cache has a file with this checksum.
pub async fn to_cache(cx: &Context, url: &str, checksum: &Checksum) -> Result<PathBuf> {
    let name = format!("download-{}", &checksum.as_str()[..64]);
    let fill = async |part: &Path| {
        let mut may_be_stale = part.exists();
        loop {
            cx.note(format!("downloading {}", shown(url))).await;
            let downloaded = download(cx, url, part).await;
            downloaded.map_err(|error| error.while_doing(format!("download {}", shown(url))))?;
            let Err(error) = checksum.verify(part, shown(url)).await else {
                return Ok(());
            };
            fs::remove_file(part)?;
            // The part of an earlier run may be the damaged one.
            if !std::mem::take(&mut may_be_stale) {
                return Err(error);
            }
        }
    };
    cache::get_or_fill(cx, &name, fill).await
}

/// Completes the file `part`. It stays after a failure, and the next call continues it.
async fn download(cx: &Context, url: &str, part: &Path) -> Result<()> {
    let file = private::options().append(true).create(true).open(part);
    let mut file = file.map_err(failed_to("write", part))?;
    let (mut failures, mut longest) = (0, file.metadata()?.len());
    loop {
        let Err(error) = append_rest(cx, url, &mut file, part).await else {
            return Ok(());
        };
        let length = file.metadata()?.len();
        failures = if length > longest { 0 } else { failures + 1 };
        longest = longest.max(length);
        if !(error.lost || error.kind == ErrorKind::Timeout) || failures == MOST_FAILURES {
            return Err(error);
        }
        cx.note(format!("{error}; trying again")).await;
        tokio::time::sleep(back_off(failures)).await;
    }
}

async fn append_rest(cx: &Context, url: &str, file: &mut File, part: &Path) -> Result<()> {
    let mut length = file.metadata()?.len();
    let response = get(url, length).await?;
    let header = |name| response.headers().get(name).and_then(|it| it.to_str().ok());
    match response.status().as_u16() {
        206 if header("content-range")
            .is_some_and(|it| it.starts_with(&format!("bytes {length}-"))) => {}
        // The part has all that the server has.
        416 if length > 0 => return Ok(()),
        200 => {
            file.set_len(0)?;
            length = 0;
        }
        _ => return Err(refusal(&response)),
    }
    let rest = header("content-length").and_then(|it| it.parse::<u64>().ok());
    let total = rest.map(|rest| format!(" of {}", length.saturating_add(rest) >> 20));
    let (mut body, mut reported) = (response.into_body(), Instant::now());
    while let Some(chunk) = body.next_chunk().await? {
        file.write_all(&chunk).map_err(failed_to("write", part))?;
        length += chunk.len() as u64;
        if reported.elapsed() > PROGRESS_INTERVAL {
            let total = total.as_deref().unwrap_or_default();
            cx.note(format!("downloaded {}{total} MiB", length >> 20))
                .await;
            reported = Instant::now();
        }
    }
    Ok(())
}

/// A small text, such as a list of checksums.
pub async fn fetch_text(url: &str) -> Result<String> {
    let fetching = async {
        let response = get(url, 0).await?;
        if response.status() != 200 {
            return Err(refusal(&response));
        }
        let (mut body, mut bytes) = (response.into_body(), Vec::new());
        while let Some(chunk) = body.next_chunk().await? {
            bytes.extend_from_slice(&chunk);
            if bytes.len() > LONGEST_TEXT {
                return Err(Error::machine("the answer is too long"));
            }
        }
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    };
    let fetched: Result<String> = fetching.await;
    fetched.map_err(|error| error.while_doing(format!("download {}", shown(url))))
}

fn refusal(response: &Response<StreamedBody>) -> Error {
    let message = format!("the server answers {}", response.status());
    if response.status().is_server_error() {
        Error::lost(message)
    } else {
        Error::machine(message)
    }
}

/// Requests the bytes from `offset` on, and follows redirects.
async fn get(url: &str, offset: u64) -> Result<Response<StreamedBody>> {
    let (mut url, tls) = (parse_url(url).map_err(Error::machine)?, Tls::default());
    let range = format!("bytes={offset}-");
    let mut headers = vec![("User-Agent", concat!("banquet/", env!("CARGO_PKG_VERSION")))];
    headers.extend((offset > 0).then_some(("Range", range.as_str())));
    for _ in 0..MOST_REDIRECTS {
        let link = Link::open_by_proxy(&url, &tls, PATIENCE)
            .await
            .map_err(|mut error| {
                error.lost = error.kind == ErrorKind::Machine;
                error
            })?;
        let response = link.get(&url, &headers, PATIENCE).await?;
        let location = response
            .headers()
            .get("location")
            .and_then(|it| it.to_str().ok());
        match location.filter(|_| response.status().is_redirection()) {
            Some(location) => url = redirect(&url, location)?,
            None => return Ok(response),
        }
    }
    Err(Error::machine("the server redirects too often"))
}

fn redirect(from: &Uri, location: &str) -> Result<Uri> {
    let scheme = from.scheme_str().unwrap_or_default();
    let origin = format!(
        "{scheme}://{}",
        from.authority().map_or("", |it| it.as_str())
    );
    let directory = from.path().rsplit_once('/').map_or("", |it| it.0);
    let target = match location {
        _ if is_url(shown(location)) => location.to_owned(),
        _ if location.starts_with("//") => format!("{scheme}:{location}"),
        _ if location.starts_with('/') => format!("{origin}{location}"),
        _ => format!("{origin}{directory}/{location}"),
    };
    let target =
        parse_url(&target).map_err(|why| Error::machine(format!("follow a redirect: {why}")))?;
    // Anybody on the way could then replace the list of checksums, and the image with it.
    if scheme == "https" && target.scheme_str() != Some("https") {
        return Err(Error::machine("the server redirects from https to http"));
    }
    Ok(target)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn redirects_may_be_relative_but_never_lose_tls() {
        let from = "https://a.test/x/y?token=1".parse().unwrap();
        for (location, expected) in [
            ("z", "https://a.test/x/z"),
            ("/z?from=http://c", "https://a.test/z?from=http://c"),
            ("//b.test/z", "https://b.test/z"),
            ("https://b.test:8443/z", "https://b.test:8443/z"),
        ] {
            assert_eq!(redirect(&from, location).unwrap(), expected);
        }
        assert!(redirect(&from, "http://b.test/z").is_err());
        assert!(redirect(&from, "file:///etc/passwd").is_err());
    }
}
