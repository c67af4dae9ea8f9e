// What is wrong, if anything: an invariant that does not hold, or a history that no single
// register could give.

// judge asks the checker where an operation has ended since, and stops time at the first trouble.
function judge() {
  const f = app.frame;
  if (f.ended !== app.judged) {
    app.judged = f.ended;
    app.verdict = app.calls.judge();
  }
  const trouble = [f.broken?.class, app.verdict?.status === "invalid" && "history"].filter(Boolean).join();
  if (trouble && trouble !== app.told && trouble.length > app.told.length) {
    app.told = trouble;
    pause();
  }
  if (!trouble) app.told = "";
}

function paintVerdict(f) {
  const v = app.verdict, invalid = v?.status === "invalid";
  refill(byID("verdict"), [f.broken, invalid && v, f.ended, f.over, f.settling], () => {
    const parts = [];
    if (f.broken) {
      parts.push(element("div", { class: "banner invalid", id: "broken" }, element("h2", {}, `${ownNode() ? "Rule" : "Invariant"} broken: ${f.broken.class}`),
        element("p", {}, `${f.broken.node ? f.broken.node + ", " : ""}at ${seconds(f.broken.at)}: ${f.broken.text}`)));
    }
    if (invalid) parts.push(violation(v));
    if (parts.length === 0) {
      const history = f.ended === 0 ? "nobody has been answered yet" : `the history of ${f.ended} operation${f.ended === 1 ? "" : "s"} is linearizable`;
      parts.push(element("p", { class: "holds", id: "holds" }, `✓ ${ownNode() ? "No rule of Raft is broken" : "Every invariant holds"}, and ${history}.`));
    }
    if (f.over) parts.push(element("p", { class: "holds" }, `The run is over: ${f.over}.`));
    else if (f.settling) parts.push(element("p", { class: "holds" }, "The faults are over: a majority is healed for good, and must agree and answer."));
    return parts;
  });
}

function violation(v) {
  return element("div", { class: "banner invalid", id: "violation" },
    element("h2", {}, `Not linearizable: what clients saw of ${v.key}`),
    ...v.sentences.map((s) => element("p", {}, s)),
    element("h3", {}, "The core: these alone cannot be explained"),
    element("ol", {}, ...v.core.map((o) => element("li", { class: o.id === v.culprit ? "culprit" : "" },
      `${seconds(o.start)} – ${o.end < 0 || o.state === "unknown" ? "…" : seconds(o.end)}: ${o.client} on ${o.node}, ${o.text}`))));
}
