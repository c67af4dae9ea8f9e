// What clients saw: their operations over time.

const ROW = 26, GUTTER = 62, WINDOW = 8e6; // shows so many microseconds

function paintOps(f) {
  const all = f.ops, svg = byID("ops");
  byID("ops-none").hidden = all.length > 0;
  svg.toggleAttribute("hidden", all.length === 0);
  if (all.length === 0) return;
  const width = svg.clientWidth || 600, until = Math.max(f.now, 1e6), since = Math.max(0, until - WINDOW);
  const x = (us) => GUTTER + (width - GUTTER - 8) * (us - since) / (until - since);
  const clients = [...new Set(all.map((o) => o.client))].sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
  svg.setAttribute("height", String(clients.length * ROW + 6));
  const core = new Set((app.verdict?.core ?? []).map((o) => o.id));
  const byClient = Object.groupBy(all, (o) => o.client), parts = [];
  clients.forEach((c, i) => parts.push(drawn("text", { x: 2, y: i * ROW + 20, class: "client" }, c), drawn("line", { x1: GUTTER, x2: width - 8, y1: i * ROW + 16, y2: i * ROW + 16, class: "row" })));
  for (const o of all) {
    const end = o.end < 0 ? f.now : o.end;
    if (end < since) continue;
    const x0 = x(Math.max(o.start, since)), x1 = Math.max(x(end), x0 + 4), y = clients.indexOf(o.client) * ROW + 5;
    const kind = o.text.startsWith("read") ? "read" : "write";
    const bar = drawn("rect", { x: x0, y, width: x1 - x0, height: ROW - 5, rx: 4, class: `op ${kind} ${o.state}${core.has(o.id) ? " core" : ""}` });
    bar.append(drawn("title", {}, `${o.client} on ${o.node}: ${o.text} (${o.state}), ${seconds(o.start)} to ${o.end < 0 ? "now" : seconds(o.end)}`));
    parts.push(bar);
    const text = o.text.replace(/ of \S+$/, "");
    const at = placeOfText(6.6 * text.length + 10, x0, x1, neighbours(byClient[o.client], o, x, width));
    if (at) parts.push(drawn("text", { x: at.x, y: y + 15, class: at.beside ? "beside" : "optext" }, text));
  }
  svg.replaceChildren(...parts);
}

// neighbours returns where the operations of its client before and after o end and begin.
function neighbours(own, o, x, width) {
  const before = own.findLast((p) => p.start < o.start), after = own.find((p) => p.start > o.start);
  return [before ? x(before.end < 0 ? o.start : before.end) : GUTTER, after ? x(after.start) : width];
}

// placeOfText puts a text into its bar, or where that is too short, after or before it.
function placeOfText(length, x0, x1, [left, right]) {
  if (x1 - x0 >= length) return { x: x0 + 5 };
  if (right - x1 >= length) return { x: x1 + 5, beside: true };
  if (x0 - left >= length) return { x: x0 - length + 5, beside: true };
  return null;
}

function paintMoments(f) {
  const all = f.moments.filter((m) => m.kind !== "note").slice(0, 30);
  refill(byID("moments"), all, () => all.map((m) => element("li", {}, element("span", { class: "soft" }, seconds(m.at)), " ", element("b", {}, m.node), " " + m.text)));
}
