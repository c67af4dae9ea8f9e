// Time: it runs at a speed, pauses, steps and goes back.

// Speeds are virtual seconds in a second; Infinity is as fast as the machine can.
const SPEEDS = [[0.02, "1/50"], [0.05, "1/20"], [0.1, "1/10"], [0.25, "1/4"], [0.5, "1/2"], [1, "real time"], [5, "5 ×"], [20, "20 ×"], [Infinity, "full"]];

const clock = { speed: 0.1, last: 0 };

// frameMS is how long a frame may take at full speed, sliceUS in what steps time goes then.
const frameMS = 11, sliceUS = 100e3, longestUS = 3600e6;

// look asks the program what there is now, and draws it.
function look() {
  app.frame = app.calls.frame();
  judge();
  paint();
}

function paint() {
  const f = app.frame;
  for (const part of [paintRing, paintDots, paintWay, paintLogs, paintPanel, paintOps, paintMoments, paintVerdict, paintTour]) part(f);
  put(byID("clock"), seconds(f.now));
  const end = Math.max(f.seen, f.now, f.ends ?? 0, 1);
  byID("scrub").max = String(end);
  if (document.activeElement !== byID("scrub") || app.running) byID("scrub").value = String(f.now);
  put(byID("run"), app.running ? "Pause" : "Run");
}

function tick(ms) {
  if (!app.running) return;
  const passed = Math.min(ms - clock.last, 100);
  clock.last = ms;
  const advanced = attempt(() => {
    if (clock.speed === Infinity) runFor(frameMS);
    else app.calls.run(app.frame.now + passed * 1000 * clock.speed);
  });
  look();
  if (!advanced || app.frame.over || app.frame.now >= longestUS) pause();
  if (app.running) requestAnimationFrame(tick);
}

// runFor lets time go as fast as it can, for so many milliseconds.
function runFor(ms) {
  const until = performance.now() + ms;
  let now = app.frame.now;
  while (performance.now() < until) app.calls.run(now += sliceUS);
}

function run() {
  if (app.running || !app.calls) return;
  app.running = true;
  clock.last = performance.now();
  requestAnimationFrame(tick);
}

function pause() {
  if (!app.running) return;
  app.running = false;
  remember();
  put(byID("run"), "Run");
}

function step(call) {
  pause();
  attempt(call);
  look();
  remember();
}

function faster(by) {
  const i = SPEEDS.findIndex(([s]) => s === clock.speed);
  setSpeed(SPEEDS[Math.min(Math.max(i + by, 0), SPEEDS.length - 1)][0]);
}

function setSpeed(speed) {
  clock.speed = speed;
  byID("speed").value = String(speed);
}
