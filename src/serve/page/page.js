// The server makes all markup. This script fetches it, follows the events, and sends the buttons.

const KEPT_STEP_LINES = 8;
const REPLAYED_EVENTS = 5000;
const REFRESH_MS = 2000;
const SHORTEST_PAUSE_MS = 50;
const LONGEST_PAUSE_MS = 5000;

const byId = (id) => document.getElementById(id);
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const runId = new URLSearchParams(location.search).get("run");
const fileName = runId && new URLSearchParams(location.search).get("file");
const lastMarkup = new Map();
const stepOutput = new Map();
const tabs = new BroadcastChannel("token");
let startedMs = NaN;
let wake = () => {};
let isFollowing = false;
let isConnectionNotice = false;

// A cookie would also go to every other port of this host, such as a forwarded one of a machine.
function takeTokenFromLink() {
  const token = new URLSearchParams(location.hash.slice(1)).get("token");
  if (!token) return;
  sessionStorage.setItem("token", token);
  history.replaceState(null, "", location.pathname + location.search);
  wake();
}

// A new tab asks the others of this server, so the token is never stored beyond the last tab.
function shareToken({ data }) {
  const token = sessionStorage.getItem("token");
  if (token && !data.token) tabs.postMessage({ token });
  if (!token && data.token) {
    sessionStorage.setItem("token", data.token);
    wake();
  }
}

function showNotice(text, isOfConnection = false) {
  byId("notice").textContent = text;
  byId("notice").hidden = !text;
  isConnectionNotice = isOfConnection;
}

async function request(path, options = {}) {
  const headers = { Authorization: `Bearer ${sessionStorage.getItem("token")}`, ...options.headers };
  const response = await fetch(path, { ...options, headers });
  if (response.ok) return response;
  if (response.status === 401) sessionStorage.removeItem("token");
  const body = await response.json().catch(() => ({}));
  throw new Error(body.error ?? `The server answers ${response.status}.`, { cause: response.status });
}

// A request keeps its key until its outcome is known, so that pressing again cannot start a second run.
async function post(path, value) {
  const body = JSON.stringify(value);
  const item = `key ${path} ${body}`;
  const key = sessionStorage.getItem(item) ?? crypto.getRandomValues(new Uint32Array(4)).join("-");
  sessionStorage.setItem(item, key);
  try {
    const answer = await (await request(path, { method: "POST", body, headers: { "Idempotency-Key": key } })).json();
    sessionStorage.removeItem(item);
    return answer;
  } catch (error) {
    if (error.cause < 500) sessionStorage.removeItem(item);
    if (error.cause === 504) error.message = "The answer was lost. It is safe to press the button again: it takes effect once.";
    throw error;
  }
}

const projectPath = () => `api/v1/projects/${encodeURIComponent(byId("projects").dataset.project)}`;
const runPath = () => `${projectPath()}/runs/${encodeURIComponent(runId)}`;

function focusSelector() {
  const active = document.activeElement;
  if (active.id) return `#${CSS.escape(active.id)}`;
  const name = ["href", "aria-label"].find((it) => active.hasAttribute(it));
  return name && `${active.localName}[${name}="${CSS.escape(active.getAttribute(name))}"]`;
}

function replaceKeepingState(old, fresh) {
  const selector = old.contains(document.activeElement) && focusSelector();
  const pairs = (query) => {
    const others = fresh.querySelectorAll(query);
    return [...old.querySelectorAll(query)].map((it, index) => [it, others[index] ?? {}]);
  };
  const scrolled = pairs(".scroll, .wide").map(([it, other]) => [other, it.scrollLeft, it.scrollTop]);
  for (const [it, other] of pairs("details")) other.open = it.open;
  old.replaceWith(fresh);
  for (const [element, scrollLeft, scrollTop] of scrolled) Object.assign(element, { scrollLeft, scrollTop });
  if (selector) fresh.querySelector(selector)?.focus({ preventScroll: true });
}

// Elements that have not changed stay, with their focus and their input.
function showView(markup) {
  const template = document.createElement("template");
  template.innerHTML = markup;
  const view = byId("view");
  const elements = [...template.content.children];
  for (const old of [...view.children]) {
    if (!elements.some((it) => it.id === old.id)) old.remove();
  }
  elements.forEach((fresh, index) => {
    const [old, html] = [view.children[index], fresh.outerHTML];
    if (old?.id !== fresh.id) view.insertBefore(fresh, old ?? null);
    else if (lastMarkup.get(fresh.id) !== html) replaceKeepingState(old, fresh);
    lastMarkup.set(fresh.id, html);
  });
  const title = byId("title").dataset.title;
  if (byId("announcement").textContent !== title) byId("announcement").textContent = title;
  document.title = `${title} · Banquet`;
  showStepOutput();
}

function showStepOutput() {
  for (const pre of document.querySelectorAll("[data-place]")) {
    pre.textContent = (stepOutput.get(pre.dataset.place) ?? []).join("\n");
  }
}

function handleEvent(event) {
  if (event.event === "run_started") startedMs = Date.parse(event.at);
  const seconds = Math.max(0, Date.parse(event.at) - startedMs) / 1000;
  const name = event.instance ?? event.subject ?? "kitchen";
  const add = (all, isProblem = false) => {
    const lines = all.replace(/\x1b\[[0-9;?]*[A-Za-z]/g, "").split("\n");
    for (const text of lines) output.add({ seconds, name, text, isProblem });
    return lines;
  };
  if (event.event === "printed") {
    const lines = add(event.text, event.stream === "err");
    const place = `${event.subject} ${event.step?.join(".") ?? event.instance ?? ""}`;
    stepOutput.set(place, (stepOutput.get(place) ?? []).concat(lines).slice(-KEPT_STEP_LINES));
    return;
  }
  if (event.event === "step_started") add(`-----> ${event.title}`);
  if (event.event === "warned") add(`$$$$$$ ${event.message}`, true);
  if (event.event === "step_finished" && event.outcome?.failed) add(`>>>>>> ${event.title} failed`, true);
  wake();
}

// EventSource cannot send the token, so the stream is read here.
async function followEvents() {
  let lastId = Math.max(0, Number(byId("position")?.dataset.events ?? 0) - REPLAYED_EVENTS);
  startedMs = Number(byId("position")?.dataset.started);
  if (lastId > 0) output.noteMissingStart();
  for (;; await sleep(REFRESH_MS)) {
    try {
      const response = await request(`${runPath()}/events`, { headers: { "Last-Event-ID": lastId } });
      const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
      let rest = "";
      for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
        const messages = (rest + piece.value).split("\n\n");
        rest = messages.pop();
        for (const message of messages) {
          const [, id, data] = /^id: (\d+)\ndata: (.*)$/s.exec(message) ?? [];
          if (!id) continue;
          lastId = id;
          handleEvent(JSON.parse(data));
        }
        showStepOutput();
        if (messages.at(-1)?.startsWith("event: end")) return wake();
      }
    } catch {
      // The refresh of the view reports a lost connection.
    }
  }
}

async function refresh() {
  const hasToken = sessionStorage.getItem("token") !== null;
  byId("login").hidden = hasToken;
  byId("view").hidden = !hasToken;
  if (!hasToken || byId("file")) return;
  showView(await (await request(`view${location.search}`)).text());
  if (isConnectionNotice) showNotice("");
  if (runId && !fileName && !isFollowing && byId("title").dataset.status) {
    isFollowing = true;
    followEvents();
  }
}

async function keepRefreshing() {
  for (;;) {
    const woken = new Promise((resolve) => { wake = resolve; });
    const began = performance.now();
    if (!document.hidden || lastMarkup.size === 0) {
      await refresh().catch((error) => {
        showNotice(error instanceof TypeError ? "The server cannot be reached." : error.message, true);
        if (sessionStorage.getItem("token") === null) wake();
      });
    }
    // A view that is slow to make is asked for less often.
    await sleep(Math.min(LONGEST_PAUSE_MS, Math.max(SHORTEST_PAUSE_MS, performance.now() - began)));
    await Promise.race([woken, sleep(REFRESH_MS)]);
  }
}

async function downloadFile() {
  const response = await request(`${runPath()}/files/${fileName.split("/").map(encodeURIComponent).join("/")}`);
  const href = URL.createObjectURL(await response.blob());
  // With its own extension, a saved page or script would run when it is opened.
  const download = fileName.split("/").at(-1).replace(/(\.txt)?$/, ".txt");
  Object.assign(document.createElement("a"), { href, download }).click();
}

function openRun({ id: run }) {
  location.assign(`?${new URLSearchParams({ project: byId("projects").dataset.project, run })}`);
}

async function press(button) {
  const { command, name, gate, repeats, approval, approved } = button.dataset;
  if (command) {
    if (command === "destroy" && !confirm(`Destroy ${name}?`)) return;
    openRun(await post(`${projectPath()}/runs`, { command, names: name ? [name] : [], gate: gate !== undefined }));
  } else if (repeats) {
    if (repeats === "destroy" && !confirm("Destroy these machines again?")) return;
    openRun(await post(`${runPath()}/repeat`));
  } else if (button.id === "download") {
    await downloadFile();
  } else if (approval) {
    const comment = byId(`comment-${approval}`).value;
    await post(`${runPath()}/approvals/${approval}`, { approved: approved === "true", comment });
  } else if (button.id === "cancel") {
    await post(`${runPath()}/cancel`);
    button.textContent = "Stop at once";
  }
}

byId("view").addEventListener("click", async ({ target }) => {
  const jump = target.closest("a.jump")?.dataset;
  if (jump) output.jumpTo(Number(jump.at), jump.who);
  const button = target.closest("button");
  if (!button || button.ariaBusy === "true") return;
  button.ariaBusy = "true";
  showNotice("");
  await press(button).catch((error) => showNotice(error.message));
  button.ariaBusy = "false";
  wake();
});
byId("login").addEventListener("submit", (event) => {
  event.preventDefault();
  sessionStorage.setItem("token", byId("token").value.trim());
  byId("token").value = "";
  wake();
});
document.addEventListener("visibilitychange", () => wake());
addEventListener("hashchange", takeTokenFromLink);
tabs.addEventListener("message", shareToken);
takeTokenFromLink();
if (sessionStorage.getItem("token") === null) tabs.postMessage({});
keepRefreshing();
