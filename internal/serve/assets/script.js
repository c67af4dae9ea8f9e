"use strict";

// The list of runs: keys, and two runs to compare.
const rows = [...document.querySelectorAll("#runs tbody tr")];
let chosen = -1;

function choose(i) {
  if (!rows.length) return;
  rows[chosen]?.classList.remove("chosen");
  chosen = Math.max(0, Math.min(rows.length - 1, i));
  rows[chosen].classList.add("chosen");
  rows[chosen].querySelector("a").focus();
}

document.addEventListener("keydown", (e) => {
  if (e.ctrlKey || e.metaKey || e.altKey || /^(INPUT|SELECT)$/.test(e.target.tagName) && e.target.type !== "checkbox") return;
  const box = rows[chosen]?.querySelector("input");
  if (e.key === "/") document.querySelector("input[type=search]")?.focus();
  else if (e.key === "j") choose(chosen + 1);
  else if (e.key === "k") choose(chosen - 1);
  else if (e.key === "x" && box) box.click();
  else return;
  e.preventDefault();
});

const compare = document.getElementById("compare");
if (compare) {
  const enable = () => { compare.disabled = document.querySelectorAll("#runs input:checked").length !== 2; };
  document.getElementById("runs").addEventListener("change", enable);
  enable();
}

// A run that goes on.
const live = document.getElementById("live");
if (live) {
  const put = (name, text) => { live.querySelector(`[data-is=${name}]`).textContent = text; };
  const source = new EventSource(live.dataset.from);
  source.onmessage = (e) => {
    const m = JSON.parse(e.data);
    put("elapsed", `${m.elapsed.toFixed(1)} s`);
    for (const name of ["ok", "fail", "info"]) put(name, m.counts[name]);
    put("open", m.open);
    put("rate", Math.round(m.rate));
    put("leader", m.leader || "no leader");
    put("down", m.down.join(", ") || "none");
    live.querySelector("[data-is=down]").classList.toggle("bad", m.down.length > 0);
    put("faults", m.faults.join("; ") || "none");
    put("violations", m.violations.join(", ") || "none so far");
    live.querySelector("[data-is=violations]").classList.toggle("bad", m.violations.length > 0);
    draw(m.rates, m.rate_interval);
    if (m.over) { source.close(); setTimeout(() => location.reload(), 1500); }
  };
}

// roundUp returns the smallest of 1, 2, 5, 10, 20, … that is at least x.
function roundUp(x) {
  const power = 10 ** Math.floor(Math.log10(Math.max(x, 1)));
  return [1, 2, 5, 10].map((factor) => factor * power).find((round) => round >= x);
}

// draw draws a bar for each rate, which covers the given number of seconds, and labels both axes.
function draw(rates, interval) {
  const canvas = document.getElementById("rates");
  const width = canvas.clientWidth, height = canvas.clientHeight;
  canvas.width = width * devicePixelRatio; // this also clears the canvas
  canvas.height = height * devicePixelRatio;
  const pen = canvas.getContext("2d");
  pen.scale(devicePixelRatio, devicePixelRatio);
  const style = getComputedStyle(document.body);
  pen.font = `12px ${style.fontFamily}`;

  const left = 56, right = width - 20, top = 8, bottom = height - 22;
  const most = roundUp(Math.max(...rates, 2));
  const seconds = Math.max(rates.length * interval, 30);
  const x = (second) => left + (right - left) * second / seconds;
  const y = (rate) => bottom - (bottom - top) * rate / most;

  pen.textAlign = "right";
  for (const rate of [0, most / 2, most]) {
    pen.fillStyle = style.getPropertyValue("--line");
    pen.fillRect(left, y(rate), right - left, 1);
    pen.fillStyle = style.getPropertyValue("--soft");
    pen.fillText(rate.toLocaleString("en"), left - 8, y(rate) + 4);
  }
  pen.textAlign = "center";
  const step = roundUp(seconds * 70 / Math.max(right - left, 70));
  for (let second = 0; second <= seconds; second += step) pen.fillText(`${second} s`, x(second), height - 4);

  pen.fillStyle = style.getPropertyValue("--accent");
  const bar = 0.85 * (x(interval) - left);
  rates.forEach((rate, i) => pen.fillRect(x(i * interval), y(rate), bar, bottom - y(rate)));
}
