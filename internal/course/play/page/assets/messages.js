// Messages on their way: dots in the ring, and a list of them.

const dots = new Map();

const keyOf = (m) => `${m.from} ${m.to} ${m.n ?? ""} ${m.sent} ${m.due}`;

function paintDots(f) {
  const seen = new Set();
  for (const m of f.messages) {
    const from = ring.places.get(m.from), to = ring.places.get(m.to);
    if (!from || !to) continue;
    const key = keyOf(m);
    seen.add(key);
    let dot = dots.get(key);
    if (!dot) dots.set(key, dot = newDot(m));
    const share = m.due > m.sent ? Math.min(1, (f.now - m.sent) / (m.due - m.sent)) : 1;
    const p = between(from, to, share, m.n !== undefined);
    dot.setAttribute("transform", `translate(${p.x.toFixed(1)} ${p.y.toFixed(1)})`);
  }
  for (const [key, dot] of dots) {
    if (seen.has(key)) continue;
    dot.remove();
    dots.delete(key);
  }
}

function newDot(m) {
  const quiet = m.kind === "Append" && m.text.startsWith("heartbeat") || m.kind.endsWith("Reply");
  const g = drawn("g", { class: `dot ${familyOf(m.kind)}${quiet ? " quiet" : ""}${m.text.startsWith("refused") ? " refused" : ""}` });
  g.append(drawn("circle", { r: quiet ? 5 : 7.5 }), drawn("title", {}, `${m.kind} ${m.from} → ${m.to}: ${m.text}`));
  ring.dots.append(g);
  return g;
}

// between is where a message is. Each direction has its own side of the link.
function between(a, b, share, servers) {
  const dx = b.x - a.x, dy = b.y - a.y, length = Math.hypot(dx, dy), trim = servers ? RADIUS + 2 : 24;
  const along = trim + (length - 2 * trim) * share, side = servers ? 7 : 0;
  return { x: a.x + (dx * along - dy * side) / length, y: a.y + (dy * along + dx * side) / length };
}

const listedMax = 14;

// paintWay lists the messages that one can lose or keep. A client's cannot be touched.
function paintWay(f) {
  const all = [...f.held.map((m) => ({ ...m, held: true })), ...f.messages].slice(0, listedMax);
  refill(byID("way"), all, () => all.length === 0 ? [element("li", { class: "none" }, "none")] : all.map(listed));
}

function listed(m) {
  const meddle = (what, does) => element("button", { type: "button", class: "small", onclick: () => act({ do: does, node: m.from, other: m.to, n: m.n }) }, what);
  const li = element("li", {}, element("b", { class: familyOf(m.kind) }, m.kind), ` ${m.from} → ${m.to} `, element("span", { class: "soft" }, m.text));
  if (m.n !== undefined) li.append(" ", meddle("Drop", "drop"), " ", m.held ? meddle("Release", "release") : meddle("Hold", "hold"));
  return li;
}
