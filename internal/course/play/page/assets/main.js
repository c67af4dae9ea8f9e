// Start: wire the page, take the program, open the session in the address.

function wire() {
  const on = (id, event, call) => byID(id).addEventListener(event, call);
  on("start", "click", keys.Home);
  on("back", "click", keys.ArrowLeft);
  on("step", "click", keys.ArrowRight);
  on("run", "click", keys[" "]);
  on("write", "click", write);
  on("read", "click", read);
  on("tour-back", "click", () => goTo(tour.at - 1));
  on("tour-next", "click", () => goTo(tour.at + 1));
  on("tour-close", "click", () => showTour(false));
  on("tour-again", "click", () => showTour(true));
  on("copy", "click", copyLink);
  on("save", "click", savePlan);
  on("another", "click", () => step(() => app.calls.reset(1 + Math.floor(Math.random() * 1e6))));
  on("scrub", "input", () => step(() => app.calls.run(Number(byID("scrub").value))));
  on("speed", "change", () => { clock.speed = Number(byID("speed").value); });
  for (const [speed, name] of SPEEDS) byID("speed").append(element("option", { value: String(speed) }, name));
  setSpeed(clock.speed);
  wireHistories();
  if (ownNode()) {
    showTour(false);
    byID("histories").hidden = true;
  }
  addEventListener("keydown", onKey);
  addEventListener("hashchange", () => openAddress().catch(complain));
  addEventListener("resize", () => app.frame && paint());
}

wire();
globalThis.player = Object.assign(app, { look }); // for whoever looks at it from a console, or tests it
openAddress().then(() => document.documentElement.classList.add("ready"), complain);
