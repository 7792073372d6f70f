// The viewer's state and playback. overview.go, moment.go and state.go describe the server's responses.
const runID = +new URLSearchParams(location.search).get("run") || 0;
const filter = { machine: "", range: 0, routine: false };
const sideTabs = new Tabs($("side"), renderSide), stateTabs = new Tabs($("state"), renderState);
let run, timeline, traffic;
let time = 0, playing = false;
let moves = 0; // counts seeks and starts of playback, so that a late response does not undo one
let moment = null; // from the recording, at or shortly before time
let exact = null; // from a replay; it is current if its key is stateKey()

async function call(name, query = {}, signal) {
  const response = await fetch(`/runs/${runID}/${name}`, { method: "POST", body: JSON.stringify(query), signal })
    .catch((error) => { throw signal?.aborted ? error : new Error("The viewer has ended. Start it again with simulate view."); });
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}
addEventListener("unhandledrejection", (e) => {
  e.preventDefault();
  if (e.reason.name !== "AbortError") $("error").textContent = e.reason.message.trim();
});

// withLists replaces the nulls that Go sends for empty lists.
function withLists(object, ...keys) {
  for (const key of keys) object[key] ||= [];
  return object;
}

// virtual returns the virtual time that playback covers in some milliseconds.
const virtual = (millis) => Math.round(millis * 1e6 * $("speed").value);
const stateKey = () => [moment.event, filter.machine, filter.range].join();
const currentFrame = () => (exact?.frame.event === moment.event ? exact.frame : moment.frame);
const machinesOf = (frame) => run.machines.map((m, i) => ({ ...m, note: m.program, replicas: run.database && m.node ? 0 : undefined, ...frame.nodes[i] }));

// load fetches a moment. One request is in flight at a time, and only the latest of the others is kept.
let wanted = null, loading = false;
async function load(query) {
  wanted = query;
  if (loading) return;
  loading = true;
  try {
    while (wanted) {
      const next = wanted.step ? { ...wanted, event: moment.event } : wanted;
      wanted = null;
      moment = withLists(await call("moment", { ...next, ...filter, margin: virtual(400) }), "messages", "operations", "lines");
      if (!playing && !wanted) time = moment.at;
      render();
    }
  } finally {
    loading = false;
  }
  loadExact();
}

// loadExact fetches the exact state once the playhead rests, and cancels the previous request.
let exactTimer, exactRequest;
function loadExact() {
  clearTimeout(exactTimer);
  exactRequest?.abort();
  if (playing || exact?.key === stateKey()) return;
  exactTimer = setTimeout(async () => {
    const key = stateKey();
    remember();
    exactRequest = new AbortController();
    exact = { ...(await call("state", { event: moment.event, ...filter }, exactRequest.signal)), key };
    nameStateTabs();
    render();
  }, 120);
}

function nameStateTabs() {
  const tables = exact?.tables.map((t) => t.title) || [];
  stateTabs.setNames(run.database ? ["Ranges", ...tables, "Output", "SQL"] : ["Output", ...tables]);
}

// seek pauses at {at}, {event} or {step}.
function seek(query) {
  moves++;
  playing = false;
  time = query.at ?? time;
  if (moment) renderTime();
  return load(query);
}

let animation;
function setPlaying(on) {
  if (on === playing) return;
  if (!on) return seek({ at: time });
  if (time >= run.end) time = 0;
  moves++;
  playing = true;
  let last, loaded = -Infinity;
  cancelAnimationFrame(animation);
  animation = requestAnimationFrame(function tick(now) {
    if (!playing) return;
    time = Math.min(time + virtual(Math.min(now - (last ?? now), 100)), run.end);
    last = now;
    if (time === run.end) return setPlaying(false);
    if (now - loaded > 150) {
      loaded = now;
      load({ at: time });
    }
    renderTime();
    animation = requestAnimationFrame(tick);
  });
}

// renderTime draws what changes in every frame of the animation.
function renderTime() {
  update($("play"), playing, () => [playing ? "Pause" : "Play"]);
  $("time").textContent = stamp(time);
  timeline.moveTo(time);
  traffic.draw({ at: time, event: playing ? 0 : moment.event, afterglow: virtual(300), messages: moment.messages, cuts: currentFrame().cuts || [] });
}

function render() {
  $("event").textContent = "event " + moment.event;
  $("undrawn").textContent = moment.messages_not_listed ? "· not all messages are drawn: slow down, or select a node" : "";
  if (playing) moment.events.splice(12);
  renderCluster();
  renderTime();
  renderSide();
  renderState();
}

function renderCluster() {
  const machines = machinesOf(currentFrame());
  showCluster($("regions"), [...new Set(machines.map((m) => m.region))].map((name) => {
    const own = machines.filter((m) => m.region === name);
    return { name, nodes: own.filter((m) => !m.client), clients: own.filter((m) => m.client) };
  }), proposeFault);
  const active = timeline.spans.filter((s) => s.start <= moment.at && moment.at < s.end);
  for (const m of machines) {
    const element = $("node-" + m.name), faults = active.filter((s) => s.targets?.includes(m.name)).map((s) => s.fault);
    // Partitions are drawn as cuts, and forced code paths are on for most of a run on all nodes.
    element.dataset.faults = [...new Set(faults.map((f) => f.kind))].filter((kind) => kind !== "buggify" && kind !== "partition").join(", ");
    element.title = [`${m.name} is ${m.state}; its clock is off by ${((m.offset || 0) / 1e6).toFixed(1)} ms`, ...faults.map((f) => f.text)].join("\n");
    element.classList.toggle("acting", !playing && moment.events[0].machine === m.name);
    element.classList.toggle("selected", filter.machine === m.name);
  }
}

function setFilter(change) {
  Object.assign(filter, change);
  $("filters").replaceChildren(filter.machine && button(`only ${filter.machine} ✕`, () => setFilter({ machine: "" })), filter.range ? button(`only r${filter.range} ✕`, () => setFilter({ range: 0 })) : "");
  if (!playing) load({ event: moment.event });
}

function setUpControls() {
  const keys = { " ": () => setPlaying(!playing), ArrowLeft: () => seek({ step: -1 }), ArrowRight: () => seek({ step: 1 }), Home: () => seek({ event: 1 }), End: () => seek({ event: run.events }) };
  [$("play").onclick, $("back").onclick, $("forward").onclick] = [keys[" "], keys.ArrowLeft, keys.ArrowRight];
  addEventListener("keydown", (e) => {
    if (!keys[e.key] || e.altKey || e.ctrlKey || e.metaKey || e.target.closest(e.key === " " ? "input, textarea, select, button, summary" : "input:not([type]), textarea, select")) return;
    e.preventDefault();
    keys[e.key]();
  });
  $("zoom-in").onclick = () => timeline.zoom(1 / 3);
  $("zoom-out").onclick = () => timeline.zoom(3);
  $("error").onclick = () => $("error").replaceChildren();
  $("routine").onchange = (e) => {
    setFilter({ routine: e.target.checked });
    if (chainQuery) loadChain(chainQuery).then(renderSide);
  };
  $("regions").onclick = (e) => {
    const name = !e.target.closest("button") && e.target.closest(".machine, .client")?.querySelector("b").textContent;
    if (name) setFilter({ machine: name === filter.machine ? "" : name });
  };
  $("ranges").tBodies[0].onclick = (e) => {
    setFilter({ range: +e.target.closest("tr").cells[0].textContent.slice(1) });
    stateTabs.select("Raft log");
  };
  matchMedia("(prefers-color-scheme: dark)").onchange = () => { colors.clear(); timeline.draw(); renderTime(); };
}

function renderHeader() {
  const own = futures[runID];
  document.title = $("title").textContent = `${run.scenario}, seed ${run.seed}` + (runID ? ", fork " + runID : "");
  Object.assign($("verdict"), { textContent: verdictOf(own), className: outcomeClass(own), title: own.reason });
  $("violations").append(...run.violations.map((v) => button(v.check + (v.unlocated ? "" : " at " + stamp(v.at, 3)), () => showViolation(v), v.summary)));
  $("families").append(...[...new Set(run.faults.map((f) => f.family))].map((family) => make("li", "", make("i", "swatch fam-" + family), family)));
  $("facts").textContent = `${count(run.events, "event")} · trace ${own.trace}`;
  $("warnings").append(...[...run.warnings, run.violations.length ? "" : own.reason].filter(Boolean).map((text) => make("p", "warn", text)));
}

async function start() {
  run = withLists(await call("overview"), "warnings", "faults", "violations", "dots");
  run.faults.forEach((f) => withLists(f, "spans"));
  futures = await call("futures");
  renderHeader();
  timeline = new Timeline($("timeline"), run, { seek: (at) => seek({ at }), violation: showViolation, fault: showFault, operation: showOperation });
  traffic = new Traffic($("traffic"), run.machines, showMessage);
  sideTabs.setNames(["Events", "Messages", "Operations", "Causes", "Fork"]);
  nameStateTabs();
  setUpForks();
  // Without a moment in the address, start at the first violation, or else at the first response.
  const anomaly = run.violations.find((v) => !v.unlocated) || run.violations[0], first = run.dots.find((d) => d.outcome === "ok");
  if (!(await restore())) await (anomaly ? showViolation(anomaly) : seek({ at: first ? first.at + first.latency : 0 }));
  addEventListener("popstate", restore);
  $("story-form").onsubmit = (e) => { e.preventDefault(); select("story", $("story-of").value.trim()); };
  awaitEarlierForks();
  setUpControls();
  setUpPrompt();
}
start();
