// A history that somebody makes up: operations that one drags, and what the checker says of each
// consistency model.

const ROWS = 5, COLUMNS = 60, HIGH = 34, LEFT = 70; // times are whole columns
const made = { ops: [], chosen: null, grip: null };

// lines are the events of the history. Where one ends as another begins, they overlap.
function lines() {
  const events = made.ops.flatMap((o) => [{ o, at: o.from, type: "invoke" }, { o, at: o.to, type: "ok" }]);
  events.sort((a, b) => a.at - b.at || (a.type < b.type ? -1 : a.type > b.type ? 1 : 0));
  return events.map(({ o, type }) => JSON.stringify({ process: o.process, type, f: o.f, key: o.key, value: o.f === "read" && type === "invoke" ? null : o.value })).join("\n");
}

// take lays a history out: events at equal distances.
function take(text) {
  const events = text.trim().split("\n").map((line) => JSON.parse(line)), open = new Map();
  const at = (i) => Math.round(1 + i * (COLUMNS - 2) / Math.max(1, events.length - 1));
  made.ops = [];
  events.forEach((e, i) => {
    if (e.type === "invoke") {
      const o = { process: e.process, f: e.f, key: e.key, value: e.value, from: at(i), to: at(i) + 1 };
      open.set(e.process, o);
      made.ops.push(o);
    } else Object.assign(open.get(e.process), { value: e.value, to: Math.max(at(i), open.get(e.process).from + 1) });
  });
  made.chosen = null;
}

// judgeMade asks the checker, and draws. A process does one thing at a time, so that not everything
// that one can draw is a history.
function judgeMade() {
  const clash = made.ops.find((o) => made.ops.some((p) => p !== o && p.process === o.process && o.from <= p.from && p.from <= o.to));
  const promises = clash || made.ops.length === 0 || !app.calls ? [] : app.calls.promises(lines());
  const marks = { valid: "✓ holds", invalid: "✗ broken", unknown: "? not decided" };
  byID("promises").replaceChildren(...promises.map((p) => element("tr", {},
    element("td", {}, p.model), element("td", { class: p.status }, marks[p.status]), element("td", {}, p.reason || p.meaning))));
  if (clash) byID("promises").append(element("tr", {}, element("td", { class: "invalid" }, `Two operations of process ${clash.process} overlap: a process does one thing at a time.`)));
  const broken = promises.find((p) => p.status === "invalid")?.ops ?? [];
  const order = [...made.ops].sort((a, b) => a.from - b.from);
  paintMade(new Set(broken.map((i) => order[i])));
}

const shownValue = (v) => (v === null ? "nothing" : typeof v === "string" ? v : JSON.stringify(v));

function paintMade(broken) {
  const svg = byID("line"), width = svg.clientWidth || 600, x = (c) => LEFT + (width - LEFT - 8) * c / COLUMNS;
  svg.setAttribute("height", String(ROWS * HIGH + 4));
  const parts = [];
  for (let i = 0; i < ROWS; i++) {
    parts.push(drawn("text", { x: 2, y: i * HIGH + 22, class: "client" }, `process ${i + 1}`), drawn("line", { x1: LEFT, x2: width - 8, y1: i * HIGH + 18, y2: i * HIGH + 18, class: "row" }));
  }
  for (const o of made.ops) {
    const y = (o.process - 1) * HIGH + 4, x0 = x(o.from), wide = x(o.to) - x0;
    const text = `${o.f === "read" ? `${o.key} → ` : `${o.key} = `}${shownValue(o.value)}`;
    const g = drawn("g", { tabindex: 0, role: "button", "aria-label": `process ${o.process}: ${o.f} ${text}`, class: o === made.chosen ? "chosen" : "" });
    g.append(drawn("title", {}, `${o.f} ${text}`), drawn("rect", { x: x0, y, width: wide, height: HIGH - 8, rx: 5, class: `op ${o.f}${broken.has(o) ? " core" : ""}` }));
    // An inner svg cuts off what does not fit.
    const label = drawn("svg", { x: x0, y, width: wide, height: HIGH - 8 });
    label.append(drawn("text", { x: 6, y: 18 }, text));
    g.append(label);
    for (const [edge, at] of [["from", x0 - 4], ["to", x0 + wide - 6]]) g.append(drawn("rect", { x: at, y, width: 10, height: HIGH - 8, class: "edge", "data-edge": edge }));
    g.addEventListener("pointerdown", (e) => grip(e, o, x(1) - x(0)));
    g.addEventListener("focus", () => made.chosen !== o && pick(o));
    g.op = o;
    parts.push(g);
  }
  svg.replaceChildren(...parts);
  if (made.chosen) [...svg.querySelectorAll("g")].find((g) => g.op === made.chosen)?.focus({ preventScroll: true });
}

function pick(o) {
  made.chosen = o;
  byID("edit").hidden = !o;
  if (o) {
    byID("what").value = o.f;
    byID("opkey").value = o.key;
    byID("opvalue").value = o.value === null ? "" : shownValue(o.value);
  }
  judgeMade();
}

function grip(e, o, column) {
  e.preventDefault();
  made.grip = { o, edge: e.target.dataset.edge, x: e.clientX, y: e.clientY, column, was: { ...o } };
  pick(o);
}

// shift moves an operation or one of its ends, as far as it can go.
function shift(o, was, edge, by, rows = 0) {
  const within = (n, low, high) => Math.min(Math.max(n, low), high);
  if (edge === "from") o.from = within(was.from + by, 0, was.to - 1);
  else if (edge === "to") o.to = within(was.to + by, was.from + 1, COLUMNS);
  else {
    const way = within(by, -was.from, COLUMNS - was.to);
    Object.assign(o, { from: was.from + way, to: was.to + way, process: within(was.process + rows, 1, ROWS) });
  }
}

function drag(e) {
  const g = made.grip;
  if (!g) return;
  const before = JSON.stringify(g.o);
  shift(g.o, g.was, g.edge, Math.round((e.clientX - g.x) / g.column), Math.round((e.clientY - g.y) / HIGH));
  if (JSON.stringify(g.o) !== before) judgeMade();
}

function onMadeKey(e) {
  const o = made.chosen, way = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] }[e.key];
  if (!o || !way && e.key !== "Delete") return;
  e.preventDefault();
  if (!way) return removeOp();
  shift(o, { ...o }, e.shiftKey && way[0] ? "to" : "", ...way);
  judgeMade();
}

function removeOp() {
  made.ops = made.ops.filter((o) => o !== made.chosen);
  pick(null);
}

function addOp() {
  const o = { process: ROWS, f: "read", key: made.ops[0]?.key ?? "x", value: null, from: COLUMNS - 8, to: COLUMNS - 2 };
  made.ops.push(o);
  pick(o);
}

// edited takes what was typed; a value is JSON, or else a text.
function edited() {
  const typed = byID("opvalue").value.trim();
  let value = typed === "" ? null : typed;
  try { value = typed === "" ? null : JSON.parse(typed); } catch { /* a text */ }
  Object.assign(made.chosen, { f: byID("what").value, key: byID("opkey").value.trim() || "x", value });
  judgeMade();
}

function wireHistories() {
  const examples = JSON.parse(byID("examples").textContent) ?? [], box = byID("histories");
  for (const [i, e] of examples.entries()) byID("example").append(element("option", { value: String(i) }, e.name));
  const begin = () => { if (examples.length) take(examples[Number(byID("example").value)].text); pick(null); };
  byID("example").addEventListener("change", begin);
  byID("add").addEventListener("click", addOp);
  byID("remove").addEventListener("click", removeOp);
  for (const id of ["what", "opkey", "opvalue"]) byID(id).addEventListener("change", edited);
  byID("line").addEventListener("keydown", onMadeKey);
  addEventListener("pointermove", drag);
  for (const end of ["pointerup", "pointercancel"]) addEventListener(end, () => { made.grip = null; });
  box.addEventListener("toggle", () => box.open && (made.ops.length ? judgeMade() : begin()));
  addEventListener("resize", () => box.open && judgeMade());
}
