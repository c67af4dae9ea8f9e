// What the person does goes to the program, and into the address.

function complain(err) {
  byID("trouble").textContent = err ? err.message : "";
  byID("trouble").hidden = !err;
}

// attempt calls the program; what it refuses is shown.
function attempt(call) {
  try {
    call();
    complain(null);
    return true;
  } catch (err) {
    complain(err);
    return false;
  }
}

// act does something to the cluster and shows what came of it at once.
function act(action) {
  const done = attempt(() => app.calls.act(action));
  look();
  if (done) remember();
  return done;
}

function write() {
  const value = byID("value").value.trim();
  if (act({ do: "write", node: app.chosen, key: byID("key").value.trim(), value })) byID("value").value = "";
}

function read() { act({ do: "read", node: app.chosen, key: byID("key").value.trim() }); }

function addressOf() {
  const bug = app.bug ? `bug=${encodeURIComponent(app.bug)}&` : "";
  return `#${bug}s=${app.calls.link()}`;
}

// remember puts the session into the address, which sends nothing anywhere.
function remember() {
  const address = addressOf();
  app.address = address;
  history.replaceState(null, "", address);
}

async function copyLink() {
  pause();
  remember();
  await navigator.clipboard.writeText(location.href);
  byID("copy").textContent = "Copied";
  setTimeout(() => { byID("copy").textContent = "Copy link"; }, 1200);
}

// savePlan lets the browser keep the session as a file for `senkei replay`.
function savePlan() {
  pause();
  const text = JSON.stringify(app.calls.failure(), null, 2);
  const link = element("a", { download: "failure.json", href: URL.createObjectURL(new Blob([text], { type: "application/json" })) });
  link.click();
  URL.revokeObjectURL(link.href);
}

// openAddress goes on with the session in the address, if there is one.
async function openAddress() {
  const given = new URLSearchParams(location.hash.slice(1));
  if (location.hash === app.address && app.calls) return;
  await begin(given.get("bug") ?? bugsOffered()[0]);
  const session = given.get("s");
  if (session) {
    showTour(false); // somebody wants to show something else
    attempt(() => app.calls.open(session));
    look();
  }
  app.address = location.hash;
}

// begin takes the program with a bug, at the beginning of a session.
async function begin(bug) {
  if (!bugsOffered().includes(bug)) throw new Error(`this page has no node with the bug “${bug}”: start senkei play --bug ${bug} and open the link there`);
  pause();
  app.calls = await program();
  app.bug = bug;
  byID("bughint").hidden = bug !== "" || Boolean(ownNode());
  const about = JSON.parse(byID("bugs").textContent)?.find((b) => b.name === bug);
  byID("bugnote").hidden = !about;
  if (about) byID("bugnote").textContent = `The node has the bug ${bug}. ${about.wrong} ${about.schedule}`;
  app.calls.reset(1);
  look();
}
