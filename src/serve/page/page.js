// The server makes all markup. This script fetches it, follows the events, and sends the buttons.
"use strict";

const KEPT_LINES = 2000;
const KEPT_STEP_LINES = 8;
const REPLAYED_EVENTS = 500;
const REFRESH_MS = 2000;
const SHORTEST_PAUSE_MS = 50;

const byId = (id) => document.getElementById(id);
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const runId = new URLSearchParams(location.search).get("run");
const lastMarkup = new Map();
const stepOutput = new Map();
let outputLines = [];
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
  throw new Error(body.error ?? `The server answers ${response.status}.`);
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

function showOutput() {
  const pre = byId("output");
  const isAtEnd = pre.scrollHeight - pre.scrollTop - pre.clientHeight < 30;
  outputLines = outputLines.slice(-KEPT_LINES);
  pre.textContent = outputLines.join("\n");
  byId("l0").hidden = outputLines.length === 0;
  if (isAtEnd) pre.scrollTop = pre.scrollHeight;
  showStepOutput();
}

function handleEvent(event) {
  const who = event.instance ?? event.subject;
  if (event.event === "printed") {
    const lines = event.text.replace(/\x1b\[[0-9;?]*[A-Za-z]/g, "").split("\n");
    const place = `${event.subject} ${event.step?.join(".") ?? event.instance ?? ""}`;
    stepOutput.set(place, (stepOutput.get(place) ?? []).concat(lines).slice(-KEPT_STEP_LINES));
    for (const line of lines) outputLines.push(`${who} | ${line}`);
    return;
  }
  if (event.event === "step_started") outputLines.push(`-----> ${event.title}`);
  if (event.event === "warned") outputLines.push(`$$$$$$ ${event.message}`);
  wake();
}

// EventSource cannot send the token, so the stream is read here.
async function followEvents() {
  let lastId = Math.max(0, Number(byId("position")?.dataset.events ?? 0) - REPLAYED_EVENTS);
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
        showOutput();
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
  if (!hasToken) return;
  showView(await (await request(`view${location.search}`)).text());
  if (isConnectionNotice) showNotice("");
  if (runId && !isFollowing) {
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
    await sleep(Math.max(SHORTEST_PAUSE_MS, performance.now() - began));
    await Promise.race([woken, sleep(REFRESH_MS)]);
  }
}

async function press(button) {
  const post = (path, body) => request(path, { method: "POST", body: JSON.stringify(body) });
  const { command, name, approval, approved } = button.dataset;
  if (command) {
    if (command === "destroy" && !confirm(`Destroy ${name}?`)) return;
    const run = await (await post(`${projectPath()}/runs`, { command, names: name ? [name] : [] })).json();
    location.assign(`?${new URLSearchParams({ project: byId("projects").dataset.project, run: run.id })}`);
  } else if (approval) {
    const comment = byId(`comment-${approval}`).value;
    await post(`${runPath()}/approvals/${approval}`, { approved: approved === "true", comment });
  } else if (button.id === "cancel") {
    await post(`${runPath()}/cancel`);
    button.textContent = "Stop at once";
  }
}

byId("view").addEventListener("click", async ({ target }) => {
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
takeTokenFromLink();
keepRefreshing();
