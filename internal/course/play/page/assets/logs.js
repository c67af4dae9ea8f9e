// The logs side by side: a row a server, a column an index. They stand beside the picture, and show as
// many of the latest entries as fit there.

const entriesMax = 12, ENTRY = 74, NAMES = 92, TERM_COLOURS = 8;

function paintLogs(f) {
  const last = Math.max(...f.servers.map((s) => s.first + s.log.length - 1), 1);
  const fit = Math.floor((byID("logs").parentElement.clientWidth - NAMES) / ENTRY);
  const from = Math.max(1, last - Math.min(Math.max(fit, 3), entriesMax) + 1);
  const rows = f.servers.map((s) => ({
    name: s.id, state: s.state, term: s.term, node: s.node,
    cells: Array.from({ length: last - from + 1 }, (_, i) => cellOf(s, from + i)),
  }));
  refill(byID("logs"), [from, last, rows, app.chosen], () => [head(from, last), body(rows)]);
}

function cellOf(s, index) {
  if (index < s.first) return index <= s.commit ? { gone: true } : null;
  const e = s.log[index - s.first];
  if (!e) return null;
  return { term: e.t, text: e.x, committed: index <= s.commit, durable: !s.stable || index <= s.stable, applied: index <= s.applied };
}

function head(from, last) {
  const row = element("tr", {}, element("th", { scope: "col" }, "server"), element("th", { scope: "col" }, "term"));
  for (let i = from; i <= last; i++) row.append(element("th", { scope: "col", class: "index" }, String(i)));
  return element("thead", {}, row);
}

function body(rows) {
  return element("tbody", {}, ...rows.map((r) => {
    const row = element("tr", { class: `${r.state}${r.node === app.chosen ? " chosen" : ""}` },
      element("th", { scope: "row" }, r.name), element("td", {}, String(r.term)));
    for (const c of r.cells) row.append(cell(c));
    return row;
  }));
}

function cell(c) {
  if (!c) return element("td", { class: "entry absent" });
  if (c.gone) return element("td", { class: "entry gone", title: "in the snapshot" }, "◼");
  const words = `term ${c.term}, ${c.committed ? "committed" : "not known to be committed"}${ownNode() ? ": " + c.text : c.durable ? ", on the disk" : ", not yet on the disk"}`;
  return element("td", { class: `entry t${c.term % TERM_COLOURS}${c.committed ? " committed" : ""}${c.durable ? "" : " volatile"}`, title: words },
    element("small", {}, String(c.term)), ownNode() ? brief(c.text) : c.text);
}

// brief is all that an entry of somebody's own node holds, but for the names, its term and what is null.
function brief(text) {
  const values = (of) => Object.entries(of).flatMap(([name, value]) => {
    if (name === "term" || value === null) return [];
    return typeof value === "object" ? values(value) : [value];
  });
  try {
    return values(JSON.parse(text)).join(" ");
  } catch {
    return text; // it need not be JSON
  }
}
