// The program: Senkei's own code, compiled to WebAssembly, and how to call it. For nodes that no browser runs, the
// server of the page is called in its place.

// unpacked returns the bytes of a program in the page.
async function unpacked(text) {
  const binary = atob(text), bytes = new Uint8Array(binary.length);
  for (let i = 0; i < binary.length; i++) bytes[i] = binary.charCodeAt(i);
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"));
  return new Uint8Array(await new Response(stream).arrayBuffer());
}

// bugsOffered are those that the page's node can have, "" for none.
function bugsOffered() { return [byID("program").dataset.bug]; }

// ownNode is the command of such nodes, "" for Senkei's own.
const ownNode = () => byID("program").dataset.node;

// compiled starts the program in the page, and returns what calls it.
async function compiled() {
  const go = new Go();
  const { instance } = await WebAssembly.instantiate(await unpacked(byID("program").textContent), go.importObject);
  const ready = new Promise((done) => { globalThis.senkeiReady = done; });
  go.run(instance);
  await ready;
  return globalThis.senkei;
}

// askServer waits for the answer, as the program in the page lets one wait.
function askServer(name, given) {
  const request = new XMLHttpRequest();
  request.open("POST", "/call/" + name, false);
  request.send(given);
  return request.responseText;
}

const CALLS = ["frame", "judge", "link", "failure", "step", "back", "open", "promises", "reset", "act", "run"];

let calls = null;

// program returns the calls of the program. Each throws what the program refuses.
async function program() {
  if (calls) return calls;
  const raw = ownNode() ? askServer : await compiled();
  calls = {};
  for (const name of CALLS) {
    calls[name] = (...args) => {
      const { error, value } = JSON.parse(raw(name, JSON.stringify(args)));
      if (error) throw new Error(error);
      return value;
    };
  }
  return calls;
}
