// Canvases, colours and the time axis that all drawings share.

const GUTTER = 122, NARROW_GUTTER = 52, MARGIN = 10;

let colours = {};

// readColours takes the palette from the style sheet, for the scheme in force.
function readColours() {
  const css = getComputedStyle(document.documentElement);
  colours = new Proxy({}, {
    get: (cache, name) => cache[name] ??= css.getPropertyValue("--" + name).trim(),
  });
  patterns.clear();
}

const TILE = 6; // the width and height of a pattern
const patterns = new Map();

// tiled is the pattern of a name. The first time, paint draws one tile of it.
function tiled(ctx, name, paint) {
  const key = ctx.canvas.id + " " + name;
  if (!patterns.has(key)) {
    const tile = document.createElement("canvas");
    tile.width = tile.height = TILE;
    paint(tile.getContext("2d"));
    patterns.set(key, ctx.createPattern(tile, "repeat"));
  }
  return patterns.get(key);
}

// hatch is the pattern of unknown outcomes.
function hatch(ctx) {
  return tiled(ctx, "hatch", (t) => {
    t.fillStyle = colours["gap"];
    t.fillRect(0, 0, TILE, TILE);
    t.strokeStyle = colours["gap-line"];
    t.lineWidth = 1.6;
    for (const shift of [-TILE, 0, TILE]) {
      t.beginPath();
      t.moveTo(shift, TILE);
      t.lineTo(shift + TILE, 0);
      t.stroke();
    }
  });
}

// Plot is one canvas on an axis that it shares with others. It draws itself with
// paint(ctx, plot).
class Plot {
  constructor(run, view, id, height, paint) {
    Object.assign(this, { run, view, paint });
    this.canvas = document.getElementById(id);
    this.ctx = this.canvas.getContext("2d");
    this.resize(height);
  }

  resize(height) {
    this.height = height;
    this.canvas.style.height = height + "px";
  }

  draw() {
    const ratio = window.devicePixelRatio || 1;
    this.width = this.canvas.clientWidth;
    const w = Math.round(this.width * ratio), h = Math.round(this.height * ratio);
    if (this.canvas.width !== w || this.canvas.height !== h) {
      this.canvas.width = w;
      this.canvas.height = h;
    }
    this.ctx.setTransform(ratio, 0, 0, ratio, 0, 0);
    this.ctx.clearRect(0, 0, this.width, this.height);
    this.paint(this.ctx, this);
  }

  get isNarrow() { return this.width < 600; }
  get left() { return this.isNarrow ? NARROW_GUTTER : GUTTER; }
  get right() { return this.width - MARGIN; }
  get perUnit() { return (this.right - this.left) / (this.view.to - this.view.from); }
  // along is the place on the view's axis at x.
  along(x) { return this.view.from + (x - this.left) / this.perUnit; }
  x(us) { return this.left + (us - this.view.from) * this.perUnit; }
  time(x) { return this.along(x); }
  // since and until bound the time in view.
  get since() { return this.view.from; }
  get until() { return this.view.to; }
  // opTop is where the row of an operation begins, if rows are of height h. It is NaN for one that is folded away.
  opTop(i, h) { return rowOf(this.run, i).at * h; }

  // inside clips to the plot while it draws.
  inside(draw) {
    const { ctx } = this;
    ctx.save();
    ctx.beginPath();
    ctx.rect(this.left, 0, this.right - this.left, this.height);
    ctx.clip();
    draw();
    ctx.restore();
  }

  setFont({ font = "11px", mono = false, weight = "" }) {
    this.ctx.font = `${weight} ${font} ${colours[mono ? "mono" : "sans"]}`;
  }

  // measure is the width that text would write.
  measure(text, style) {
    this.setFont(style);
    return this.ctx.measureText(text).width;
  }

  text(text, x, y, { colour = "soft", align = "left", ...style } = {}) {
    const { ctx } = this;
    this.setFont(style);
    ctx.fillStyle = colours[colour];
    ctx.textAlign = align;
    ctx.textBaseline = "middle";
    ctx.fillText(text, x, y);
  }

  // ticks are the round times in view.
  ticks() {
    const least = this.run.timed ? 1 : 1e6;
    const step = Math.max(niceStep((this.isNarrow ? 64 : 80) / this.perUnit), least);
    const list = [];
    for (let n = Math.ceil(this.view.from / step); n * step <= this.view.to; n++) list.push({ us: n * step, step });
    return list;
  }

  // grid draws the vertical lines, and the times below them where there is an axis.
  grid(bottom, labelled, colour = "grid") {
    const { ctx } = this;
    for (const { us, step } of this.ticks()) {
      const x = Math.round(this.x(us)) + 0.5;
      ctx.strokeStyle = colours[colour];
      ctx.beginPath();
      ctx.moveTo(x, 0);
      ctx.lineTo(x, bottom);
      ctx.stroke();
      if (labelled && x < this.right - 14) this.text(stamp(this.run, us, step), x, bottom + 11, { align: "center" });
    }
  }

  get violatedAt() { return this.run.violation?.at ?? this.run.trace?.brokenAt; }

  violationLine(bottom) {
    const { ctx, violatedAt } = this;
    if (violatedAt === undefined) return;
    const x = Math.round(this.x(violatedAt)) + 0.5;
    ctx.strokeStyle = colours.culprit;
    ctx.lineWidth = 1.5;
    ctx.setLineDash([5, 3]);
    ctx.beginPath();
    ctx.moveTo(x, 0);
    ctx.lineTo(x, bottom);
    ctx.stroke();
    ctx.setLineDash([]);
    ctx.lineWidth = 1;
  }
}
