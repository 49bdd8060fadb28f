//! The page in headless Chromium.

use banquet_test_kit::chromium::Chromium;
use banquet_test_kit::serve::Server;
use banquet_test_kit::{Project, needs};
use base64::Engine;
use serde_json::json;

use super::shop;
use super::sites::{Central, Mode, Wire};

/// Reaches the element with the Tab key, and presses Enter.
fn press(page: &mut Chromium, selector: &str) {
    page.wait_for(&format!("document.querySelector({selector:?})"));
    for _ in 0..200 {
        if page.eval(&format!("document.activeElement.matches({selector:?})")) == true {
            return page.press("Enter");
        }
        page.press("Tab");
    }
    panic!("the keyboard does not reach {selector}");
}

fn shows(page: &mut Chromium, text: &str) {
    page.wait_for(&format!("document.body.innerText.includes({text:?})"));
}

/// `BANQUET_PICTURES=docs/pictures` renews the picture of docs/reference/serve.md.
fn take_picture(page: &mut Chromium, name: &str) {
    if let Some(directory) = std::env::var_os("BANQUET_PICTURES") {
        let picture = page.call("Page.captureScreenshot", &json!({}));
        let bytes =
            base64::engine::general_purpose::STANDARD.decode(picture["data"].as_str().unwrap());
        std::fs::write(std::path::Path::new(&directory).join(name), bytes.unwrap()).unwrap();
    }
}

fn resize(page: &mut Chromium, width: u32) {
    let size = json!({"width": width, "height": 900, "deviceScaleFactor": 1, "mobile": false});
    page.call("Emulation.setDeviceMetricsOverride", &size);
    assert_eq!(
        page.eval("document.documentElement.scrollWidth <= innerWidth"),
        true,
        "{width}"
    );
}

#[needs("chromium", "sandbox")]
#[test]
fn a_person_starts_hello_db_watches_a_fault_approves_and_opens_the_report() {
    let project = Project::copy_of("fixtures/hello-db");
    let steps = "  - during: {heartbeat: {http: 'http://{{peers.web2.address}}:8080/', every: 100ms}}\n    \
                 steps: [partition db web2 | web1, approve heal the network?, heal]\n";
    project.write("kitchen.yml", &(project.read("kitchen.yml") + steps));
    std::os::unix::fs::symlink("..", project.path().join("home/hello-db")).unwrap();
    let server = Server::start(&project, "home/hello-db");
    let mut page = Chromium::visit(&server.link, true);
    shows(&mut page, "hello-host");
    assert_eq!(page.eval("location.hash"), "");
    resize(&mut page, 360);
    resize(&mut page, 1100);

    press(&mut page, "[data-command=test][data-name=hello-host]");
    shows(&mut page, "heal the network?");
    page.wait_for("document.querySelectorAll('.network .cut').length == 2");
    page.wait_for("document.querySelector('.beats .latency')");
    page.wait_for("document.getElementById('output').textContent.includes('db-host | ')");
    let results = page
        .eval("[...document.querySelectorAll('.steps .result')].map(it => it.textContent).join()")
        .to_string();
    assert!(
        results.contains("running")
            && results.contains("waiting")
            && !results.contains("unfinished"),
        "{results}"
    );
    take_picture(&mut page, "serve.png");
    resize(&mut page, 360);
    let background = "getComputedStyle(document.body).backgroundColor";
    let light = page.eval(background);
    let dark = json!({"features": [{"name": "prefers-color-scheme", "value": "dark"}]});
    page.call("Emulation.setEmulatedMedia", &dark);
    assert_ne!(page.eval(background), light);

    press(&mut page, "#approve-1");
    page.wait_for("document.getElementById('title').dataset.status == 'passed'");
    shows(&mut page, "approved by owner");
    press(&mut page, "#report");
    page.wait_for("document.title == 'hello-host: passed'");
    assert_eq!(page.complaints, [""; 0]);
}

#[needs("chromium")]
#[test]
fn markup_in_names_and_output_stays_text_and_a_run_can_be_cancelled() {
    let attack = "<img src=x onerror=alert(1)><script>alert(1)</script>";
    let project = shop(&format!(
        "{{step: run, command: 'echo \"{attack}\"; sleep 600', name: '{attack}'}}"
    ));
    let server = Server::start(&project, "");
    let mut page = Chromium::visit(&format!("http://{}/", server.address), true);
    page.wait_for("!document.getElementById('login').hidden");
    page.eval(&format!(
        "document.getElementById('token').value = {:?}",
        server.token
    ));
    press(&mut page, "#login button");
    press(&mut page, "#test-all");
    page.wait_for(&format!(
        "document.querySelector('#now pre').textContent == {attack:?}"
    ));
    assert_eq!(
        page.eval("document.querySelectorAll('main img, main script').length"),
        0
    );
    press(&mut page, "#cancel");
    page.wait_for("document.getElementById('title').dataset.status == 'cancelled'");
    shows(&mut page, "Cancelled by");
    assert_eq!(page.complaints, [""; 0]);
}

#[needs("chromium", "sandbox")]
#[test]
fn page_explains_a_failure_on_a_phone() {
    let project = super::evidence::with_files();
    let server = Server::start(&project, "");
    server.await_end(&server.queue("test"));
    let mut page = Chromium::visit(&server.link, true);
    page.wait_for("document.querySelector('.card .badge.failed')");
    resize(&mut page, 390);
    press(&mut page, ".runs a");
    page.wait_for("document.getElementById('output').textContent.includes('disk is full')");
    resize(&mut page, 390);
    page.wait_for("[...document.querySelectorAll('.result')].every(it => it.getBoundingClientRect().right <= innerWidth)");
    page.wait_for("document.querySelector('.bar.disruption')");
    shows(&mut page, "not run");

    page.eval("document.getElementById('output-search').focus()");
    for key in "is full".split_inclusive(|_| true) {
        page.press(key);
    }
    page.wait_for(r"/^ *\d+\.\d{3} db-host \| the disk is full/.test(document.getElementById('output').textContent)");
    press(&mut page, ".failure a.jump");
    page.wait_for("document.querySelector('#output .on').textContent.includes('db-host')");

    // As a new tab does, ask for the token.
    page.eval("new BroadcastChannel('token').onmessage = (it) => { window.shared = it.data.token }; new BroadcastChannel('token').postMessage({})");
    page.wait_for("window.shared === sessionStorage.token");

    press(&mut page, "#report");
    page.wait_for("document.title == 'shop-host: failed'");
    press(&mut page, ".file a");
    shows(&mut page, "<script>alert(1)</script> reason 42 ******");
    press(&mut page, "#back");
    press(&mut page, "#repeat");
    shows(&mut page, "It repeats run");
    press(&mut page, "#projects a");
    press(&mut page, "#gate-all");
    page.wait_for("document.querySelector('h1 .badge.mode') && document.getElementById('title').dataset.status == 'failed'");
    assert_eq!(page.complaints, [""; 0]);
}

#[needs("chromium")]
#[test]
fn run_at_a_site_is_started_once_and_followed_across_an_outage() {
    let project = shop(
        "approve go on?, {step: run, command: 'echo tick$((1)); until test -e go; do sleep 0.1; done; echo tick$((2))'}",
    );
    let site = Server::start(&project, "");
    let wire = Wire::to(&site.address);
    let central = Central::behind(&wire, &site);
    let mut page = Chromium::visit(
        &format!("{}#token={}", central.server.link, central.server.token),
        true,
    );
    shows(&mut page, "reachable");
    resize(&mut page, 360);
    press(&mut page, "#sites a");
    wire.set(Mode::LoseAnswers);
    press(&mut page, "#test-all");
    shows(&mut page, "safe to press");
    wire.set(Mode::Whole);
    press(&mut page, "#test-all");
    press(&mut page, "#approve-1");
    shows(&mut page, "tick1");

    wire.set(Mode::Cut);
    shows(&mut page, "Site lab is out of reach since");
    resize(&mut page, 360);
    resize(&mut page, 1100);
    project.write("go", "");
    wire.set(Mode::Whole);
    page.wait_for("document.getElementById('output').textContent.includes('tick2')");
    assert_eq!(
        page.eval(r"document.getElementById('output').textContent.match(/tick\d/g).join()"),
        "tick1,tick2"
    );
    page.wait_for("document.getElementById('title').dataset.status == 'passed'");
    shows(&mut page, "approved by ada via owner");
    press(&mut page, "#report");
    page.wait_for("document.title.startsWith('shop-host: passed')");
    assert_eq!(site.get("runs").json(200)["total"], 1);
}
