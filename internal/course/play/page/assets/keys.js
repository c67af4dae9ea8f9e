// Everything can be done by keys. Those of a button or a field are its own.

const keys = {
  " ": () => (app.running ? pause() : run()),
  ArrowRight: () => step(() => app.calls.step()),
  ArrowLeft: () => step(() => app.calls.back()),
  Home: () => step(() => app.calls.run(0)),
  "+": () => faster(1), "=": () => faster(1), "-": () => faster(-1),
  w: write, r: read,
  e: () => act({ do: "timeout", node: app.chosen }),
  t: () => act({ do: "transfer", node: app.chosen }),
};
for (const t of toggles) keys[t.key] = () => toggle(t, app.chosen);

function onKey(e) {
  if (e.ctrlKey || e.metaKey || e.altKey || !app.calls) return;
  const on = e.target;
  if (on.closest("#histories")) return;
  if (on.matches("input:not([type=range]), select, textarea")) return;
  if (on.matches("button, [type=range]") && [" ", "Enter", "Home", "ArrowLeft", "ArrowRight"].includes(e.key) && !(on.id === "run" && e.key !== " " && e.key !== "Enter")) return;
  const digit = Number(e.key);
  const node = digit >= 1 && app.frame.servers[digit - 1]?.node;
  if (node) choose(node);
  else if (keys[e.key]) keys[e.key]();
  else return;
  e.preventDefault();
}
