// The output of a run, with times, filters and a search. It is served in one file with page.js, which feeds it.
"use strict";

const output = (() => {
  const KEPT_LINES = 50000;
  const SHOWN_LINES = 1000;
  const REDRAW_MS = 100;

  const [pre, who, stream, search, count] = ["", "-who", "-stream", "-search", "-count"].map((it) =>
    document.getElementById(`output${it}`),
  );
  const names = new Set();
  const rows = new Map();
  let lines = [];
  let lacksStart = false;
  let marked = null;
  let timer = null;

  function createRow(line) {
    const [row, time] = ["span", "time"].map((it) => document.createElement(it));
    time.textContent = `${line.seconds.toFixed(3)} `.padStart(8);
    row.classList.toggle("problem", line.isProblem);
    row.append(time, `${line.name} | ${line.text}\n`);
    return row;
  }

  function matchingLines() {
    const [name, onlyProblems, text] = [who.value, stream.value, search.value.toLowerCase()];
    return lines.filter(
      (it) => (!name || it.name === name) && (!onlyProblems || it.isProblem) && (!text || it.text.toLowerCase().includes(text)),
    );
  }

  // Rows that are still shown stay, so that new output does not end a selection.
  function showRows(shown) {
    for (const [line, row] of rows) {
      if (shown.has(line)) continue;
      row.remove();
      rows.delete(line);
    }
    let next = pre.firstChild;
    for (const line of shown) {
      if (rows.has(line)) next = rows.get(line).nextSibling;
      else rows.set(line, pre.insertBefore(createRow(line), next));
      rows.get(line).classList.toggle("on", line === marked);
    }
  }

  function draw() {
    timer = null;
    lacksStart ||= lines.length > KEPT_LINES;
    lines = lines.slice(-KEPT_LINES);
    const isAtEnd = pre.scrollHeight - pre.scrollTop - pre.clientHeight < 30;
    const found = matchingLines();
    const index = found.indexOf(marked);
    const first = Math.max(0, index < 0 ? found.length - SHOWN_LINES : index - SHOWN_LINES / 2);
    showRows(new Set(found.slice(first, first + SHOWN_LINES)));
    count.textContent = `${rows.size} of ${lines.length} lines${lacksStart ? "; the report has earlier ones" : ""}`;
    document.getElementById("l0").hidden = lines.length === 0;
    if (isAtEnd && index < 0) pre.scrollTop = pre.scrollHeight;
  }

  for (const control of [who, stream, search]) {
    control.addEventListener("input", () => {
      marked = null;
      draw();
    });
  }

  return {
    /** @param {{seconds: number, name: string, text: string, isProblem: boolean}} line */
    add(line) {
      if (!names.has(line.name)) who.add(new Option(line.name));
      names.add(line.name);
      lines.push(line);
      timer ??= setTimeout(draw, REDRAW_MS);
    },
    noteMissingStart() {
      lacksStart = true;
    },
    /** Marks the line of `name` that is nearest to a time of the run. */
    jumpTo(seconds, name) {
      who.value = stream.value = search.value = "";
      const distance = (line) => Math.abs(line.seconds - seconds) + (line.name === name ? 0 : 0.05);
      marked = lines.reduce((best, it) => (distance(it) < distance(best) ? it : best), lines[0]);
      draw();
      if (marked) pre.scrollTop = rows.get(marked).offsetTop - pre.clientHeight / 2;
    },
  };
})();

