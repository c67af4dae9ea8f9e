// The tour: what to do first, one thing at a time. A step ends when the cluster shows that it was
// done.

const leading = (f) => f.servers.filter((s) => s.state === "leader").sort((a, b) => b.term - a.term)[0];
const answeredWrites = (f) => f.ops.filter((o) => o.state === "ok" && o.text.startsWith("write")).length;
const dead = (f) => f.servers.filter((s) => s.state === "down");

const steps = [
  {
    say: () => "Press Run. Nobody leads yet. The arc around a server is how long it still waits: the first one whose arc ends asks the others for votes.",
    done: (f) => leading(f),
  },
  {
    say: (f) => `${leading(f)?.node ?? "Nobody"} leads. Press Write, and let time run. The entry appears in the leader's log, then in the others. Bold means committed: a majority has it on disk.`,
    done: (f, began) => answeredWrites(f) > answeredWrites(began),
  },
  {
    say: (f) => `Kill the leader: choose ${leading(f)?.node ?? "it"}, and press Kill. The others wait for it, and then elect a new leader in a higher term.`,
    done: (f, began) => dead(f).length > 0 && leading(f)?.term > (leading(began)?.term ?? 0),
  },
  {
    say: (f) => `Choose ${leading(f)?.node ?? "a server"} and write again. That works, because a majority is left.`,
    done: (f, began) => answeredWrites(f) > answeredWrites(began),
  },
  {
    say: (f) => `Choose ${dead(f)[0]?.node ?? "the old leader"} and press Restart. It lacks an entry, and the leader brings its log up to date.`,
    done: (f) => dead(f).length === 0 && f.servers.every((s) => s.commit === f.servers[0].commit),
  },
  {
    say: (f) => `Isolate ${leading(f)?.node ?? "the leader"}. It still believes that it leads, but nobody hears it. Soon there is a leader in a higher term, and the old one steps down.`,
    done: (f, began) => f.cut.length > 0 && leading(f)?.term > (leading(began)?.term ?? 0),
  },
  {
    say: () => "Now go back: press ◀ Step a few times, or drag the time. Whatever you do there begins another story from that moment.",
    done: (f) => f.now < f.seen,
  },
  { say: () => "That was the tour. Try to lose a write that was answered. You shouldn't be able to.", done: () => false },
];

const tour = { at: 0, began: null, open: true };

// goTo begins a step of the tour.
function goTo(at) {
  tour.at = Math.min(Math.max(at, 0), steps.length - 1);
  tour.began = app.frame;
  paintTour(app.frame);
}

function showTour(open) {
  tour.open = open;
  if (open) goTo(0);
  else paintTour(app.frame);
}

function paintTour(f) {
  byID("tour").hidden = !tour.open;
  byID("tour-again").hidden = tour.open || ownNode() !== "";
  if (!tour.open) return;
  tour.began ??= f;
  if (steps[tour.at].done(f, tour.began)) return goTo(tour.at + 1);
  put(byID("tour-step"), `${tour.at + 1} of ${steps.length}`);
  put(byID("tour-text"), steps[tour.at].say(f));
  byID("tour-back").disabled = tour.at === 0;
  byID("tour-next").disabled = tour.at === steps.length - 1;
}
