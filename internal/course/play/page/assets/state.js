// What the page knows, and small helpers.

const app = {
  calls: null, // of the program
  bug: "",
  frame: null, // what the program shows
  verdict: null,
  judged: -1, // operations that had ended when the history was judged
  told: "", // the trouble that time was stopped for
  chosen: "n1",
  running: false,
};

const byID = (id) => document.getElementById(id);

// element makes an element with attributes and children.
function element(name, attributes = {}, ...children) {
  const e = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) {
    if (key.startsWith("on")) e.addEventListener(key.slice(2), value);
    else if (value !== false && value !== null) e.setAttribute(key, value === true ? "" : value);
  }
  e.append(...children);
  return e;
}

function drawn(name, attributes = {}, text) {
  const e = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) e.setAttribute(key, value);
  if (text !== undefined) e.textContent = text;
  return e;
}

// put sets a text only where it changed, so that what is selected stays so.
function put(e, text) {
  if (e.textContent !== text) e.textContent = text;
}

// refill replaces the children of e where what they show changed.
function refill(e, shows, make) {
  const key = JSON.stringify(shows);
  if (e.shown === key) return false;
  e.shown = key;
  e.replaceChildren(...make());
  return true;
}

const seconds = (us) => (us / 1e6).toFixed(3) + " s";

const FAMILIES = {
  Vote: "election", VoteReply: "election", PreVote: "election", PreVoteReply: "election", TimeoutNow: "election",
  Append: "replication", AppendReply: "replication", Snapshot: "replication", SnapshotReply: "replication",
};
// familyOf goes by the name where somebody's own nodes chose it.
function familyOf(kind) {
  if (FAMILIES[kind]) return FAMILIES[kind];
  if (!ownNode() || kind === "request" || kind === "reply") return "client";
  return /vote/i.test(kind) ? "election" : "replication";
}

const server = (node) => app.frame.servers.find((s) => s.node === node);
const chosen = () => server(app.chosen) ?? app.frame.servers[0];
// faultOn is a fault of one of these kinds that a node suffers, and that can be healed.
const faultOn = (node, ...kinds) => app.frame.faults.find((f) => kinds.includes(f.kind) && f.nodes.includes(node));
