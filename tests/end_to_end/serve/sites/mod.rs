//! A central server and its sites.

mod api;
mod bad_sites;
mod outages;

use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::sync::{Arc, Mutex};

use banquet_test_kit::Project;
use banquet_test_kit::serve::{Server, eventually};
use serde_json::{Value, json};

use super::wire::listen;

const ADA: &str = "token-of-the-user";
const WALL: &str = "token-of-the-screen";

/// A server without projects. Its requests are those of `ada`, for the project of the site `lab`.
pub struct Central {
    pub server: Server,
    _home: Project,
}

impl Central {
    pub fn with_site(site: &Server) -> Self {
        Self::start(&json!({"lab": entry(site)}))
    }

    pub fn behind(wire: &Wire, site: &Server) -> Self {
        Self::start(&json!({"lab": {"url": wire.url, "token": site.token}}))
    }

    fn start(sites: &Value) -> Self {
        let home = Project::new()
            .file("sites.yml", &json!({"sites": sites}).to_string())
            .file("tokens", &format!("ada {ADA}\nwall {WALL} read-only"));
        let mut server = Server::start(&home, "--config sites.yml --token-file tokens");
        server.token = ADA.into();
        let name = &await_site(&server, "lab", None)["projects"][0]["name"];
        server.project = format!("/api/v1/projects/{}", name.as_str().unwrap());
        Self {
            server,
            _home: home,
        }
    }

    /// The query of the page of a run, or with an empty `run` of the project.
    pub fn query(&self, run: &str) -> String {
        format!(
            "?project={}{}",
            self.server.project.rsplit('/').next().unwrap(),
            run.replace("runs/", "&run=")
        )
    }

    /// Waits until that page has `text`, and returns its markup.
    #[track_caller]
    pub fn await_view(&self, run: &str, text: &str) -> String {
        eventually(text, || {
            Some(self.server.get(&format!("/view{}", self.query(run))).body)
                .filter(|it| it.contains(text))
        })
    }
}

fn entry(site: &Server) -> Value {
    json!({"url": format!("http://{}", site.address), "token": site.token})
}

/// Waits until the site is reachable, or has an error with this text.
#[track_caller]
fn await_site(central: &Server, name: &str, error: Option<&str>) -> Value {
    eventually(&format!("{name} with the error {error:?}"), || {
        let sites = central.get("/api/v1/sites").json(200);
        let site = sites.as_array()?.iter().find(|it| it["name"] == name)?;
        let is_expected = match error {
            Some(text) => site["error"].as_str()?.contains(text),
            None => site["error"].is_null(),
        };
        is_expected.then(|| site.clone())
    })
}

#[derive(Clone, Copy, PartialEq)]
pub enum Mode {
    Whole,
    Cut,
    /// The site carries out each POST, but its answer is lost.
    LoseAnswers,
    /// An event stream breaks after this many bytes.
    BreakStreams(u64),
}

/// The connection to a real site.
pub struct Wire {
    url: String,
    state: Arc<Mutex<(String, Mode)>>,
}

impl Wire {
    pub fn to(address: &str) -> Self {
        let state = Arc::new(Mutex::new((address.to_owned(), Mode::Whole)));
        let shared = state.clone();
        let url = listen(move |head, body, mut client| {
            let (address, mode) = shared.lock().unwrap().clone();
            let limit = match mode {
                Mode::Cut => return Ok(()),
                Mode::LoseAnswers if head.starts_with("POST") => 1,
                Mode::BreakStreams(bytes) if head.contains("/events ") => bytes,
                _ => u64::MAX,
            };
            let mut site = TcpStream::connect(address)?;
            site.write_all(
                &[
                    head.replacen("\r\n", "\r\nConnection: close\r\n", 1)
                        .as_bytes(),
                    body,
                ]
                .concat(),
            )?;
            io::copy(&mut site.take(limit), &mut client).map(drop)
        });
        Self { url, state }
    }

    pub fn set(&self, mode: Mode) {
        self.state.lock().unwrap().1 = mode;
    }

    fn lead_to(&self, site: &Server) {
        self.state.lock().unwrap().0.clone_from(&site.address);
    }
}

/// The lines of an event stream, without the comments that keep it open.
pub fn messages(stream: &str) -> Vec<&str> {
    stream
        .lines()
        .filter(|it| {
            ["id: ", "data: ", "event: "]
                .iter()
                .any(|start| it.starts_with(start))
        })
        .collect()
}
