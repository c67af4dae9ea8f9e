// One lane for each node: when it led, which faults it had, and when it served. See lanes.go.

const TRACK = 15, SERVED = 13, LANE_GAP = 5; // heights
const NARROWEST = 3; // a briefer stripe is drawn this wide

// layOutLanes gives each lane its place, and returns the height of the plot.
function layOutLanes(run) {
  let y = 0;
  for (const lane of run.lanes) {
    lane.stripes ??= [];
    // A brief stripe is drawn wider than it is, so it comes last, and does not vanish below its neighbour.
    lane.stripes.sort((a, b) => (b.to - b.from) - (a.to - a.from));
    lane.top = y;
    lane.height = Math.max(lane.tracks, 1) * TRACK + SERVED;
    y += lane.height + LANE_GAP;
  }
  return y + AXIS - LANE_GAP;
}

function paintLanes(ctx, plot) {
  const { lanes } = plot.run, bottom = plot.height - AXIS;
  for (const lane of lanes) {
    ctx.fillStyle = colours.lane;
    ctx.fillRect(plot.left, lane.top, plot.right - plot.left, lane.height);
    plot.text(fitted(lane.shortName, plot.left - 6, 7.5), 0, lane.top + lane.height / 2, { font: "13px", weight: "600", colour: "ink" });
  }
  plot.grid(bottom, true, "line");

  plot.inside(() => {
    paintServed(ctx, plot);
    for (const lane of lanes) {
      const stripes = lane.stripes.filter((s) => s.to >= plot.since && s.from <= plot.until);
      for (const s of stripes) paintStripe(ctx, plot, lane, s);
      for (const s of stripes) labelStripe(ctx, plot, lane, s, stripes);
    }
    plot.violationLine(bottom);
  });
}

// stripeBox is where a stripe is drawn, as far as it is in view.
function stripeBox(plot, lane, s) {
  const x = Math.max(plot.x(s.from), plot.left - 1);
  const w = Math.max(Math.min(plot.x(s.to), plot.right + 1) - x, NARROWEST);
  return { x, y: lane.top + s.track * TRACK, w, h: TRACK - 1 };
}

function paintStripe(ctx, plot, lane, s) {
  const { x, y, w, h } = stripeBox(plot, lane, s);
  ctx.fillStyle = stripeFill(ctx, plot.run, s.class);
  ctx.strokeStyle = colours[s.class + "-line"];

  // The uncertain ends are pale, unless the stripe is too narrow to show them.
  ctx.globalAlpha = w > NARROWEST ? Number(colours[s.class === "fault-down" ? "pale-down" : "pale"]) : 1;
  ctx.fillRect(x, y, w, h);
  ctx.strokeRect(x + 0.5, y + 0.5, w - 1, h - 1);
  ctx.globalAlpha = 1;

  const from = Math.max(plot.x(s.seen), x), to = Math.min(plot.x(s.lastSeen), x + w);
  if (to > from) ctx.fillRect(from, y, to - from, h);
  if (to > from + 1) ctx.strokeRect(from + 0.5, y + 0.5, to - from - 1, h - 1);
}

const patternOf = (run, name) => run.styles.find((style) => style.class === name).pattern;

// stripeFill is the colour or the pattern of a class of stripes.
function stripeFill(ctx, run, name) {
  const pattern = patternOf(run, name);
  if (!pattern) return colours[name];
  return tiled(ctx, name, (tile) => {
    tile.fillStyle = colours[name];
    tile.fillRect(0, 0, TILE, TILE);
    tile.strokeStyle = colours[name + "-line"];
    tile.stroke(new Path2D(pattern));
  });
}

// labelStripe writes the longest label that fits into a stripe. If none does, the shortest may stand beside it, up to
// the next of the lane's stripes.
function labelStripe(ctx, plot, lane, s, stripes) {
  const { x, y, w, h } = stripeBox(plot, lane, s);
  const style = { font: "11px", weight: "600" }, padding = 2;
  const widthOf = (label) => plot.measure(label, style) + 2 * padding;

  const inside = s.labels.find((label) => widthOf(label) + 2 <= w);
  if (inside) {
    ctx.fillStyle = colours[s.class];
    if (patternOf(plot.run, s.class)) ctx.fillRect(x + 1, y + 1, widthOf(inside), h - 2);
    plot.text(inside, x + 1 + padding, y + h / 2 + 0.5, { ...style, colour: s.class === "fault-down" ? "card" : "ink" });
    return;
  }

  let next = plot.right;
  for (const other of stripes) {
    if (other.track === s.track && other.from > s.from) next = Math.min(next, plot.x(other.from));
  }
  const beside = s.labels.at(-1);
  if (x + w + widthOf(beside) + 6 <= next) plot.text(beside, x + w + padding, y + h / 2 + 0.5, { font: "11px" });
}

// paintServed draws, at the foot of each lane, how many operations its node answered successfully.
function paintServed(ctx, plot) {
  const { ops, tables, lanes } = plot.run;
  const column = 2, columns = Math.max(Math.ceil((plot.right - plot.left) / column), 0); // a hidden plot has no width
  const counts = lanes.map(() => new Uint32Array(columns));
  const countsOf = tables.nodes.map((node) => counts[lanes.findIndex((lane) => lane.name === node)]);
  const follow = tables.funcs.indexOf("follow"); // see wasServed in restarts.go

  const { since } = plot, perColumn = plot.perUnit / column;
  const end = lowerBound(ops.count, (i) => ops.start[i] > plot.until);
  let most = 0;
  for (let i = 0; i < end; i++) {
    const at = Math.floor((ops.end[i] - since) * perColumn), of = countsOf[ops.node[i]];
    if (of && at >= 0 && at < columns && (ops.flags[i] & 3) === OK && ops.func[i] !== follow) most = Math.max(most, ++of[at]);
  }

  // The square root keeps a few answers visible beside a burst.
  ctx.fillStyle = colours.dense;
  lanes.forEach((lane, l) => counts[l].forEach((n, at) => {
    const h = n && Math.max((SERVED - 1) * Math.sqrt(n / most), 2);
    ctx.fillRect(plot.left + at * column, lane.top + lane.height - h, column, h);
  }));
}

// stripeDetails describes the stripe at a point of the plot, if there is one.
function stripeDetails(plot, x, y) {
  const { run } = plot, slack = 2;
  const lane = run.lanes.findLast((l) => l.top <= y);
  const s = lane?.stripes.findLast((s) => {
    const box = stripeBox(plot, lane, s), isInView = s.to >= plot.since && s.from <= plot.until;
    return isInView && x >= box.x - slack && x <= box.x + box.w + slack && y >= box.y && y <= box.y + TRACK;
  });
  if (!s) return null;

  const at = (us) => stamp(run, us, 1000);
  const rows = [
    ["node", lane.name],
    ["from", at(s.from) + (s.seen > s.from ? `, confirmed at ${at(s.seen)}` : "")],
    [s.class === "leads" ? "last seen" : "restart began", s.to > s.lastSeen ? at(s.lastSeen) : ""],
    ["to", at(s.to) + (run.timed ? ` (${latencyText(s.to - s.from)})` : "")],
  ];
  if (s.class === "fault-cut") rows.push(...whoHeardWhom(run, Math.min(Math.max(plot.time(x), s.from), s.to - 1)));
  return [s.text, rows];
}

// whoHeardWhom lists for each node the others whose messages reached it, given all partitions of that moment. It lists
// nothing if the history does not record the links.
function whoHeardWhom(run, us) {
  const cuts = run.cuts.filter((cut) => cut.from <= us && us < cut.to);
  if (!cuts.length) return [];

  const names = cuts[0].unheard.map((_, i) => run.lanes[i].name);
  return names.map((name, receiver) => {
    const isHeard = (_, sender) => sender !== receiver && !cuts.some((cut) => cut.unheard[receiver] & (1 << sender));
    return [name + " could hear", names.filter(isHeard).join(", ") || "nobody"];
  });
}
