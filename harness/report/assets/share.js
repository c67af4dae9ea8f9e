// What leaves the page: the text for a bug report, the picture of the violation, and the address of a key
// and a moment.

function share() {
  const copy = document.getElementById("copy"), text = document.getElementById("paste");
  copy?.addEventListener("click", async () => {
    text.closest("details").open = true; // what is hidden cannot be selected
    getSelection().selectAllChildren(text);
    try {
      await navigator.clipboard.writeText(text.textContent);
      copy.textContent = "Copied";
    } catch { // no page may write there, so the reader copies what is selected
      copy.textContent = "Selected: copy it with Ctrl-C or ⌘C";
    }
  });

  const drawing = document.querySelector(".violation-view svg");
  document.getElementById("save")?.addEventListener("click", () => save(standalone(drawing), "violation.svg"));
}

// styled are the properties that the style sheet gives to parts of a drawing.
const styled = ["fill", "fill-opacity", "stroke", "stroke-opacity", "stroke-width", "stroke-dasharray", "font-family", "font-size", "font-weight", "text-anchor", "paint-order", "opacity"];

// withStyles is a copy of an element that needs no style sheet.
function withStyles(element) {
  const copy = element.cloneNode(true), parts = copy.querySelectorAll("*");
  element.querySelectorAll("*").forEach((part, i) => {
    const style = getComputedStyle(part);
    for (const name of styled) parts[i].setAttribute(name, style.getPropertyValue(name).replaceAll('"', "'"));
    parts[i].removeAttribute("class");
  });
  return copy;
}

// standalone is a drawing that needs nothing of the page.
function standalone(drawing) {
  const copy = withStyles(drawing);
  const { width, height } = drawing.viewBox.baseVal;
  const ground = document.createElementNS(drawing.namespaceURI, "rect");
  for (const [name, value] of Object.entries({ width, height, fill: getComputedStyle(drawing.closest(".card")).backgroundColor })) ground.setAttribute(name, value);
  copy.prepend(withStyles(document.querySelector("#patterns defs")), ground);
  return new XMLSerializer().serializeToString(copy);
}

function save(text, name) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([text], { type: "image/svg+xml" }));
  link.download = name;
  link.click();
  URL.revokeObjectURL(link.href);
}

// Address keeps in the page's address which key and which time are shown, as parameters behind the number sign.
class Address {
  constructor(view) {
    this.view = view;
    this.key = document.getElementById("key");
    this.follow();
    addEventListener("hashchange", () => this.follow());
    this.key.addEventListener("input", () => this.note());
  }

  follow() {
    const parts = new URLSearchParams(location.hash.slice(1));
    const from = Number(parts.get("from")) * 1e6, to = Number(parts.get("to")) * 1e6;
    if (!parts.has("key") && !(to > from)) return;
    this.key.value = parts.get("key") ?? "";
    this.key.dispatchEvent(new Event("input"));
    if (to > from) this.view.set(from, to);
    document.getElementById("run").scrollIntoView();
  }

  // note waits until the view rests.
  note() {
    clearTimeout(this.due);
    this.due = setTimeout(() => {
      const { from, to, start, end } = this.view, parts = new URLSearchParams();
      if (this.key.value) parts.set("key", this.key.value);
      if (from > start || to < end) {
        parts.set("from", (from / 1e6).toFixed(6));
        parts.set("to", (to / 1e6).toFixed(6));
      }
      const address = "#" + parts;
      if (address !== (location.hash || "#")) history.replaceState(null, "", address === "#" ? location.pathname : address);
    }, 300);
  }
}
