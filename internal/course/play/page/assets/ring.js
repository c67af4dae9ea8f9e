// The servers in a ring, each with its client beside it.

const CENTRE = { x: 320, y: 282 }, RING = 178, CLIENTS = 258, RADIUS = 42;

function around(i, n, radius) {
  const angle = -Math.PI / 2 + (2 * Math.PI * i) / n;
  return { x: CENTRE.x + radius * 1.06 * Math.cos(angle), y: CENTRE.y + radius * Math.sin(angle) };
}

const ring = { places: new Map(), servers: new Map(), links: new Map(), nodes: "" };

// layRing draws what stays as long as the nodes are the same.
function layRing(servers) {
  const nodes = servers.map((s) => s.node).join();
  if (ring.nodes === nodes) return;
  ring.nodes = nodes;
  const svg = byID("ring"), links = drawn("g"), groups = drawn("g");
  ring.dots = drawn("g");
  for (const map of [ring.places, ring.servers, ring.links]) map.clear();
  servers.forEach((s, i) => {
    ring.places.set(s.node, around(i, servers.length, RING));
    ring.places.set(`client ${i}`, around(i, servers.length, CLIENTS));
  });
  servers.forEach((s, i) => {
    for (const other of servers.slice(i + 1)) links.append(newLink(s.node, other.node));
    groups.append(newClient(`client ${i}`), newServer(s.node));
  });
  svg.replaceChildren(links, groups, ring.dots);
}

function newLink(from, to) {
  const a = ring.places.get(from), b = ring.places.get(to);
  const line = drawn("line", { x1: a.x, y1: a.y, x2: b.x, y2: b.y, class: "link" });
  const hit = drawn("line", { x1: a.x, y1: a.y, x2: b.x, y2: b.y, class: "hit" });
  const title = drawn("title", {}, `${from} – ${to}: click to cut or mend`);
  hit.append(title);
  hit.addEventListener("click", () => cutOrMend(from, to));
  ring.links.set(`${from}>${to}`, line);
  const g = drawn("g");
  g.append(line, hit);
  return g;
}

function newClient(name) {
  const { x, y } = ring.places.get(name), g = drawn("g", { class: "who" });
  g.append(drawn("rect", { x: x - 28, y: y - 12, width: 56, height: 24, rx: 6 }), drawn("text", { x, y: y + 5 }, name));
  return g;
}

function newServer(node) {
  const { x, y } = ring.places.get(node);
  const g = drawn("g", { class: "server", tabindex: "-1" });
  const parts = {
    g, disc: drawn("circle", { cx: x, cy: y, r: RADIUS }), wait: drawn("path", { class: "wait" }),
    name: drawn("text", { x, y: y - 12, class: "name" }, node), role: drawn("text", { x, y: y + 6, class: "role" }), term: drawn("text", { x, y: y + 23, class: "term" }),
  };
  g.append(parts.disc, parts.wait, parts.name, parts.role, parts.term);
  g.addEventListener("click", () => choose(node));
  ring.servers.set(node, parts);
  return g;
}

function paintRing(f) {
  layRing(f.servers);
  for (const s of f.servers) {
    const p = ring.servers.get(s.node), outside = s.member === "none" ? " outside" : "";
    p.g.setAttribute("class", `server ${s.state}${outside}${s.node === app.chosen ? " chosen" : ""}`);
    put(p.name, s.id);
    put(p.role, s.member === "learner" && s.state === "follower" ? "learner" : s.state);
    put(p.term, `term ${s.term}`);
    p.wait.setAttribute("d", s.state === "down" || s.state === "leader" ? "" : arc(ring.places.get(s.node), s.wait / 1e6));
  }
  for (const [name, line] of ring.links) {
    const back = name.split(">").reverse().join(">"), cut = f.cut;
    line.classList.toggle("cut", cut.includes(name) || cut.includes(back));
  }
}

// arc is as long as the wait: a whole circle is a second.
function arc({ x, y }, wait) {
  const r = RADIUS + 6, share = Math.min(Math.max(wait, 0), 0.999), angle = 2 * Math.PI * share;
  const ex = x + r * Math.sin(angle), ey = y - r * Math.cos(angle);
  return `M ${x} ${y - r} A ${r} ${r} 0 ${share > 0.5 ? 1 : 0} 1 ${ex.toFixed(2)} ${ey.toFixed(2)}`;
}
