// The server that is chosen: what is known of it, and what one can do to it.

function choose(node) {
  app.chosen = node;
  paint();
}

function paintPanel(f) {
  const s = chosen();
  put(byID("panel-title"), `${s.id}: ${s.state}`);
  refill(byID("choose"), [f.servers.map((t) => [t.node, t.state]), s.node], () => f.servers.map((t) => element("button", {
    type: "button", role: "radio", "aria-checked": String(t.node === s.node), class: t.state, onclick: () => choose(t.node),
  }, t.node)));
  const facts = [
    ["term", s.term], ["voted for", s.vote ?? "nobody"], ["follows", s.leader ?? "nobody"], ["last entry", s.first + s.log.length - 1],
    ["on disk to", s.stable], ["committed", s.commit], ["applied", s.applied], ["membership", { voter: "voter", learner: "learner", none: "not a member" }[s.member]], ["stores", s.items.join(", ") || "nothing"],
  ].filter(([name]) => !ownNode() || !["on disk to", "applied", "stores"].includes(name)); // which others do not tell
  refill(byID("facts"), facts, () => facts.map(([name, value]) => element("div", {}, element("dt", {}, name), element("dd", {}, String(value)))));
  paintActs(s);
  const faults = f.faults.map((x) => [x.number, x.text]);
  byID("faults-title").hidden = faults.length === 0;
  refill(byID("faults"), faults, () => faults.map(([number, text]) => element("li", {}, text, " ",
    element("button", { type: "button", onclick: () => act({ do: "heal", fault: number }) }, "Heal"))));
}

// toggles are what one does to a server and undoes again.
const toggles = [
  { key: "k", kinds: ["kill"], do: "kill", on: "Kill", off: "Restart" },
  { key: "o", kinds: ["power"], do: "power", on: "Power off", off: "Power on" },
  { key: "p", kinds: ["pause"], do: "pause", on: "Pause", off: "Resume" },
  { key: "i", kinds: ["partition"], do: "isolate", on: "Isolate", off: "Rejoin" },
  { key: "m", kinds: ["member"], do: "remove", on: "Remove", off: "Add" },
];

// faultOf is the fault of a toggle that a server suffers.
function faultOf(t, node) {
  if (t.do !== "isolate") return faultOn(node, ...t.kinds);
  const others = app.frame.servers.length - 1;
  return app.frame.faults.find((f) => f.kind === "partition" && f.links.length === 2 * others && f.links.every((l) => l.split(">").includes(node)));
}

function toggle(t, node) {
  const fault = faultOf(t, node);
  act(fault ? { do: "heal", fault: fault.number } : { do: t.do, node });
}

function paintActs(s) {
  const shows = toggles.map((t) => [s.node, t.do, Boolean(faultOf(t, s.node))]);
  refill(byID("acts"), shows, () => [
    ...toggles.map((t) => element("button", { type: "button", id: "act-" + t.do, title: t.key, onclick: () => toggle(t, app.chosen) }, faultOf(t, s.node) ? t.off : t.on)),
    element("button", { type: "button", id: "act-transfer", title: "t", onclick: () => act({ do: "transfer", node: app.chosen }) }, "Hand over to it"),
    element("button", { type: "button", id: "act-timeout", title: "e: it waits for a leader no longer, and campaigns", onclick: () => act({ do: "timeout", node: app.chosen }) }, "Time out"),
    element("button", { type: "button", id: "act-replace", title: "lost with its disk; a blank server takes its place", onclick: () => act({ do: "replace", node: app.chosen }) }, "Replace"),
  ]);
}

// cutOrMend cuts a link between two servers, or mends what cut it.
function cutOrMend(from, to) {
  const fault = app.frame.faults.find((f) => f.links.length === 2 && f.links.includes(`${from}>${to}`));
  act(fault ? { do: "heal", fault: fault.number } : { do: "cut", node: from, other: to });
}
