// Forks, and the cards that compare their verdicts.
let futures = [], pendingForks = 0, lastSeed = 0;
const futureName = (id) => (id ? "Fork " + id : "Stored run");
const outcomeClass = (f) => (f.outcome === "ok" ? "passes" : ["unknown", "vacuous"].includes(f.outcome) ? "undecided" : "fails");
const verdictOf = (f) => ({ passes: "✓ ", undecided: "? ", fails: "✕ " })[outcomeClass(f)] + f.outcome;

// course returns a bar for the run's time: grey while it equals its parent, with a dot at its violation.
function course(f, longest) {
  const bar = make("div", "course"), percent = (part, whole) => (100 * part) / whole + "%";
  bar.style.width = percent(f.end, longest);
  bar.style.setProperty("--shared", percent(f.diverges ?? f.end, f.end));
  if (f.fails !== null) bar.appendChild(make("i", "")).style.left = percent(f.fails, f.end);
  return bar;
}

function futureCard(f, longest) {
  const link = f.id === runID ? make("span", "quiet", "shown") : Object.assign(make("a", "", "Open"), { href: `?run=${f.id}` + (f.diverges === null ? "" : "#at=" + f.diverges) });
  const times = [f.id && (f.diverges === null ? "no event differs" : "differs from " + stamp(f.diverges, 3)), f.fails !== null && "fails at " + stamp(f.fails, 3)];
  const text = (f.parent ? futureName(f.parent) + ", " : "") + [f.change, f.reason].filter(Boolean).join(" → ");
  return make("div", "card future " + outcomeClass(f), make("h3", "", futureName(f.id), make("b", "", verdictOf(f)), link),
    Object.assign(make("span", "clamp", text), { title: text }), course(f, longest),
    make("span", "quiet", times.filter(Boolean).join(", ") || "ends at " + stamp(f.end, 3)), make("span", "quiet trace", "trace " + f.trace),
    make("code", "", f.command));
}

function renderFutures() {
  const longest = Math.max(...futures.map((f) => f.end)), row = $("futures");
  const pending = Array.from({ length: pendingForks }, () => make("div", "card future pending", make("h3", "", make("b", "", "Running …"))));
  const [stored, ...forks] = futures.map((f) => futureCard(f, longest));
  row.hidden = forks.length + pendingForks === 0;
  row.replaceChildren(stored, ...pending, ...forks.reverse());
}

async function fork(change) {
  setPlaying(false);
  $("error").textContent = "";
  pendingForks++;
  renderFutures();
  try {
    await call("fork", { at: Math.round(time), ...change });
    futures = await call("futures");
  } finally {
    pendingForks--;
    renderFutures();
  }
}

// awaitEarlierForks shows the forks that were still running when the page was loaded.
async function awaitEarlierForks() {
  for (let earlier = 0; ; await new Promise((resolve) => setTimeout(resolve, 300))) {
    const running = Math.max((await call("pending")) - (pendingForks - earlier), 0);
    if (running !== earlier || !running) futures = await call("futures");
    [pendingForks, earlier] = [pendingForks + running - earlier, running];
    renderFutures();
    if (!running) return;
  }
}

// proposeFault puts a fault into the form, where it can be edited before the fork.
function proposeFault(text) {
  setPlaying(false);
  sideTabs.select("Fork");
  $("add").value = text;
  $("add").focus();
}

function showFault(index, span) {
  sideTabs.select("Fork");
  [...$("plan").children].forEach((row, i) => row.classList.toggle("current", i === index));
  $("plan").children[index].scrollIntoView({ block: "nearest" });
  if (span) seek({ at: span.start });
}

function setUpForks() {
  const reseed = () => fork({ seed: (lastSeed = Math.max(lastSeed + 1, futures.length + 100)) });
  const remover = (label, remove) => button(label, (e) => { e.stopPropagation(); fork({ remove }); });
  const planned = (kind) => run.faults.flatMap((f, i) => (f.planned && (!kind || f.kind === kind) ? [i] : []));
  $("fork-here").onclick = () => { setPlaying(false); sideTabs.select("Fork"); };
  $("fork-one").onclick = reseed;
  $("fork-four").onclick = () => { for (let i = 0; i < 4; i++) reseed(); };
  $("add-form").onsubmit = (e) => { e.preventDefault(); fork({ add: $("add").value }); };
  const kinds = ["", ...new Set(run.faults.map((f) => f.kind))].filter((kind) => planned(kind).length > 1);
  $("kinds").append(...kinds.map((kind) => remover(`all ${planned(kind).length} ${kind || "faults"}`, planned(kind))));
  showItems("plan", run.faults, "This run has no faults.", (f, i) => item(() => showFault(i, f.spans[0]), make("i", "swatch fam-" + f.family),
    make("span", "", f.text, f.nothing ? " (no effect)" : ""), f.planned ? remover("Fork without", [i]) : make("small", "", "part of the recording")));
  renderFutures();
}
