//! The only way to the services: it logs in, adds nova's microversion, and tries again.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{Context, Error, ErrorKind, Result};
use banquet_sdk_tools::provider::cloud::back_off;
use banquet_sdk_tools::provider::http::{
    Bytes, Link, Method, Request, Response, Tls, Uri, excerpt,
};
use banquet_system::process;
use serde_json::Value;
use tokio::sync::{Mutex, MutexGuard, Semaphore};
use tokio::time::Instant;

use crate::credentials::Credentials;
use crate::refusal;
use crate::settings::{self, Settings};

/// Below 2.26, nova ignores a filter by tags and lists every server. Other services ignore the header.
const MICROVERSION: (&str, &str) = ("OpenStack-API-Version", "compute 2.72");
const ATTEMPTS: u32 = 6;
const LONGEST_RETRY_AFTER: Duration = Duration::from_secs(120);
const REQUESTS_AT_ONCE: usize = 16;
const MOST_PAGES: usize = 1000;

/// A service: its type in the catalogue, and the version that its address there may lack.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Service(&'static str, &'static str);

pub const NOVA: Service = Service("compute", "");
pub const NEUTRON: Service = Service("network", "/v2.0");
pub const GLANCE: Service = Service("image", "/v2");

/// The clouds that this process has used.
#[derive(Default)]
pub struct Clouds(Mutex<HashMap<Credentials, Arc<Cloud>>>);

/// A value, and the moment at which it was asked for.
type Cached = Arc<Mutex<Option<(Instant, Arc<Value>)>>>;

/// What all calls with the same credentials share.
struct Cloud {
    credentials: Credentials,
    tls: Tls,
    token: Mutex<Option<Arc<Token>>>,
    cache: Mutex<HashMap<String, Cached>>,
    requests: Semaphore,
    borrowing: Mutex<()>,
}

struct Token {
    secret: String,
    /// Has `project` and `catalog`.
    facts: Value,
}

/// The cloud, for one call of the driver.
pub struct Api<'a> {
    pub cx: &'a Context,
    pub settings: Settings,
    cloud: Arc<Cloud>,
}

pub struct Answer {
    pub status: u16,
    /// An error unless the status is one of success.
    pub body: Result<Value>,
}

impl Clouds {
    /// Reads the settings and credentials. Sends no request.
    pub async fn open<'a>(&self, cx: &'a Context) -> Result<Api<'a>> {
        let variables = process::variables().collect();
        let credentials = Credentials::find(&settings::written(cx), &cx.root, &variables)?;
        let mut clouds = self.0.lock().await;
        let cloud = clouds.entry(credentials.clone()).or_insert_with(|| {
            Arc::new(Cloud {
                tls: credentials.tls(&cx.root),
                credentials,
                token: Mutex::default(),
                borrowing: Mutex::default(),
                cache: Mutex::default(),
                requests: Semaphore::new(REQUESTS_AT_ONCE),
            })
        });
        Ok(Api {
            cx,
            settings: Settings::for_requests(cx)?,
            cloud: cloud.clone(),
        })
    }
}

impl Api<'_> {
    pub fn has_credentials(&self) -> bool {
        self.cloud.credentials.login_url().is_ok()
    }

    pub async fn get(&self, service: Service, path: &str) -> Result<Value> {
        self.ask(Method::GET, service, path, None).await?.body
    }

    pub async fn post(&self, service: Service, path: &str, body: &Value) -> Result<Value> {
        self.ask(Method::POST, service, path, Some(body))
            .await?
            .body
    }

    /// The items under `key` of all pages.
    pub async fn list(
        &self,
        service: Service,
        path: &str,
        query: &str,
        key: &str,
    ) -> Result<Vec<Value>> {
        let (mut all, mut query) = (Vec::new(), query.to_owned());
        for _ in 0..MOST_PAGES {
            let page = self.get(service, &format!("{path}?{query}")).await?;
            let listed = page[key].as_array().ok_or_else(|| {
                Error::machine(format!("the answer to {path} has no list of {key}"))
            })?;
            all.extend_from_slice(listed);
            let link = items(&page[format!("{key}_links")])
                .iter()
                .find(|it| it["rel"] == "next");
            // Only the query of a link is used: the token goes to no other address.
            match text(link.map_or(&page["next"], |it| &it["href"])).split_once('?') {
                Some((_, next)) if !listed.is_empty() => query = next.into(),
                _ => return Ok(all),
            }
        }
        Err(Error::machine(format!("the list of {key} does not end")))
    }

    /// Does `work` once for all members of the run, unless its last result was asked for before `since`.
    pub async fn shared(
        &self,
        key: &str,
        since: Option<Instant>,
        work: impl Future<Output = Result<Value>>,
    ) -> Result<Arc<Value>> {
        let key = format!("{} {key}", self.cx.identity.run);
        let entry = self
            .cloud
            .cache
            .lock()
            .await
            .entry(key)
            .or_default()
            .clone();
        let mut entry = entry.lock().await;
        match &*entry {
            Some((asked, value)) if Some(*asked) >= since => Ok(value.clone()),
            _ => Ok(entry.insert((Instant::now(), work.await?.into())).1.clone()),
        }
    }

    /// Held while a free floating IP is chosen and attached, so that no two members take the same.
    pub async fn turn_to_borrow(&self) -> MutexGuard<'_, ()> {
        self.cloud.borrowing.lock().await
    }

    /// Drops the shared results whose key contains `part`.
    pub async fn forget(&self, part: &str) {
        self.cloud
            .cache
            .lock()
            .await
            .retain(|key, _| !key.contains(part));
    }

    /// The id of the OpenStack project.
    pub async fn tenant(&self) -> Result<String> {
        Ok(text(&self.token(None).await?.facts["project"]["id"]).into())
    }

    /// The project and the region, for people.
    pub async fn scope(&self) -> Result<String> {
        let token = self.token(None).await?;
        Ok(format!(
            "project {} of region {}",
            self.tenant().await?,
            text(&self.endpoint(&token, NOVA)?["region"])
        ))
    }

    pub async fn ask(
        &self,
        method: Method,
        service: Service,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Answer> {
        let mut token = self.token(None).await?;
        let base = text(&self.endpoint(&token, service)?["url"]).trim_end_matches('/');
        let url = format!(
            "{}{}{path}",
            base.strip_suffix(service.1).unwrap_or(base),
            service.1
        );
        let mut response = self.send(&method, &url, Some(&token), body).await?;
        if response.status() == 401 {
            token = self.token(Some(&token)).await?;
            response = self.send(&method, &url, Some(&token), body).await?;
        }
        let what = format!("{method} {}", path.split('?').next().unwrap_or(path));
        Ok(Answer {
            status: response.status().as_u16(),
            body: self.read(&what, &response),
        })
    }

    /// The token, which is not `refused`. One call logs in, and the others wait for it.
    async fn token(&self, refused: Option<&Arc<Token>>) -> Result<Arc<Token>> {
        let mut current = self.cloud.token.lock().await;
        if let Some(token) = &*current
            && !refused.is_some_and(|it| Arc::ptr_eq(it, token))
        {
            return Ok(token.clone());
        }
        let credentials = &self.cloud.credentials;
        let url = credentials.login_url()?;
        let response = self
            .send(&Method::POST, &url, None, Some(&credentials.login()?))
            .await?;
        let body = self.read("the login", &response).map_err(|mut error| {
            if response.status() == 401 {
                error.kind = ErrorKind::Config;
            }
            error
        })?;
        let secret = header(&response, "X-Subject-Token")
            .ok_or_else(|| Error::machine(format!("{url} gives no token")))?;
        Ok(current
            .insert(Arc::new(Token {
                secret: secret.into(),
                facts: body["token"].clone(),
            }))
            .clone())
    }

    fn endpoint<'t>(&self, token: &'t Token, Service(kind, _): Service) -> Result<&'t Value> {
        let region = self.cloud.credentials.get("region_name");
        let interface = self
            .cloud
            .credentials
            .get("interface")
            .unwrap_or("public")
            .trim_end_matches("URL");
        let services = items(&token.facts["catalog"])
            .iter()
            .filter(|it| it["type"] == kind);
        let fits = |it: &&Value| {
            it["interface"] == interface && region.is_none_or(|region| it["region"] == region)
        };
        let found: Vec<_> = services
            .flat_map(|it| items(&it["endpoints"]))
            .filter(fits)
            .collect();
        let why = match found.first() {
            Some(first) if found.iter().all(|it| it["region"] == first["region"]) => {
                return Ok(first);
            }
            Some(_) => "several regions".into(),
            None => format!(
                "no {interface} address of the service `{kind}` in {}",
                region.unwrap_or("any region")
            ),
        };
        Err(Error::config(
            "/openstack_region",
            format!("the catalogue of OpenStack has {why}"),
        )
        .hint("Set the region and the interface as `openstack catalog list` shows them."))
    }

    async fn send(
        &self,
        method: &Method,
        url: &str,
        token: Option<&Token>,
        body: Option<&Value>,
    ) -> Result<Response<Bytes>> {
        let parsed = url
            .parse::<Uri>()
            .ok()
            .filter(|it| matches!(it.scheme_str(), Some("http" | "https")));
        let url = parsed.ok_or_else(|| {
            Error::config(
                "/openstack_auth_url",
                format!("{url:?} is not a URL with http or https"),
            )
        })?;
        // A second POST could create a second resource.
        let repeatable = method != Method::POST || token.is_none();
        let mut attempt = 0;
        loop {
            attempt += 1;
            let ended = self.send_once(method, &url, token, body).await;
            let (again, why) = match &ended {
                Ok(it) => (
                    matches!(it.status().as_u16(), 429 | 503)
                        || repeatable && it.status().is_server_error(),
                    it.status().to_string(),
                ),
                Err(error) => (
                    error.kind == ErrorKind::Machine && (repeatable || !error.lost),
                    error.to_string(),
                ),
            };
            self.cx
                .output
                .debug(|| format!("request {method} {}: {why}", url.path()))
                .await;
            if !again || attempt == ATTEMPTS {
                return ended;
            }
            let pause = ended
                .ok()
                .as_ref()
                .and_then(retry_after)
                .unwrap_or_else(|| back_off(attempt));
            self.cx
                .note(format!("OpenStack: {why}; trying again in {pause:.1?}"))
                .await;
            tokio::time::sleep(pause).await;
        }
    }

    async fn send_once(
        &self,
        method: &Method,
        url: &Uri,
        token: Option<&Token>,
        body: Option<&Value>,
    ) -> Result<Response<Bytes>> {
        let _turn = self.cloud.requests.acquire().await;
        let opened = Link::open_by_proxy(url, &self.cloud.tls, self.settings.connect_limit()).await;
        let mut link = opened.map_err(|error| match error.kind {
            ErrorKind::Config => error.hint(
                "Name the certificate authority of the cloud in `ssl_ca_file`, OS_CACERT or \
                 `cacert` of clouds.yaml.",
            ),
            _ => error,
        })?;
        let mut head = Request::builder()
            .method(method)
            .uri(url.path_and_query().map_or("/", |it| it.as_str()))
            .header(MICROVERSION.0, MICROVERSION.1)
            .header("Accept", "application/json")
            .header("Content-Type", "application/json");
        if let Some(token) = token {
            head = head.header("X-Auth-Token", &token.secret);
        }
        let body = body.map(Value::to_string).unwrap_or_default();
        link.send(head, body.into(), self.settings.request_limit())
            .await
    }

    fn read(&self, what: &str, response: &Response<Bytes>) -> Result<Value> {
        let (status, body) = (response.status(), response.body());
        if !status.is_success() {
            let reason = self.cloud.credentials.mask(refusal::reason(body));
            let mut error = refusal::advised(format!(
                "OpenStack refuses {what} with HTTP {}: {reason}",
                status.as_u16()
            ));
            if status == 400 && what == "POST /servers" {
                error.kind = ErrorKind::Config;
            }
            // A gateway gives up while the service goes on.
            error.lost = matches!(status.as_u16(), 502 | 504);
            return Err(error);
        }
        if body.is_empty() {
            return Ok(Value::Null);
        }
        serde_json::from_slice(body).map_err(|_| {
            Error::lost(format!(
                "the answer to {what} is not JSON: {}",
                excerpt(body)
            ))
            .hint("Check the address of keystone, and whether a proxy answers in its place.")
        })
    }
}

fn header<'a>(response: &'a Response<Bytes>, name: &str) -> Option<&'a str> {
    response.headers().get(name)?.to_str().ok()
}

fn retry_after(response: &Response<Bytes>) -> Option<Duration> {
    let seconds = header(response, "Retry-After")?.parse().ok()?;
    Some(Duration::from_secs(seconds).min(LONGEST_RETRY_AFTER))
}

/// The string in `value`; empty if there is none.
pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// The list in `value`; empty if there is none.
pub fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}
