// The two panels: the state of the system, and the lists of events with their causes.
const outcomeNames = { ok: "ok", fail: "failed", info: "unknown" };

// Tabs shows the child of a panel whose data-tab is the selected name, or else the one with an empty name.
class Tabs {
  constructor(panel, onSelect) { Object.assign(this, { panel, onSelect, names: [] }); }
  setNames(names) {
    this.names = names;
    this.select(this.selected || names[0]);
  }
  select(name) {
    const panes = [...this.panel.querySelectorAll("[data-tab]")], own = panes.some((p) => p.dataset.tab === name);
    this.selected = name;
    for (const p of panes) p.hidden = p.dataset.tab !== (own ? name : "");
    update(this.panel.firstElementChild, this.names, () => this.names.map((n) => Object.assign(button(n, () => this.select(n)), { role: "tab", name: n })));
    for (const tab of this.panel.firstElementChild.children) tab.ariaSelected = tab.name === name;
    this.onSelect();
  }
}

// item returns a row of a list that can be clicked, or chosen with the keyboard.
function item(onclick, ...children) {
  const row = Object.assign(make("div", "item", ...children), { tabIndex: 0, onclick });
  row.onkeydown = (e) => { if (e.key === "Enter" && e.target === row) onclick(e); };
  return row;
}

function eventItem(e, onclick) {
  const row = item(onclick, make("small", "", stamp(e.at) + " · " + e.event), make("b", "", e.machine), e.text, ...(e.notes || []).map((note) => make("code", "clamp", note)));
  row.dataset.event = e.event;
  return row;
}

const operationItem = (op, status = "") => item(() => showOperation(op.id), make("small", "", status), make("i", "swatch s-" + op.outcome), op.text);
const showItems = (id, list, placeholder, render) => update($(id), list, () => (list.length ? list.map(render) : [make("p", "quiet", placeholder)]));

function renderSide() {
  if (!moment) return;
  switch (sideTabs.selected) {
    case "Events":
      showItems("events", moment.events, "", (e) => eventItem(e, () => showEvent(e.event)));
      break;
    case "Messages": {
      const fate = (m) => (!m.received ? "never delivered" : m.received > moment.event ? "in flight" : "delivered");
      const sent = moment.messages.filter((m) => m.sent <= moment.event).map((m) => ({ ...m, fate: fate(m) }));
      sent.sort((a, b) => (a.fate === "delivered") - (b.fate === "delivered"));
      showItems("messages", sent.slice(0, playing ? 20 : Infinity), "No message is in flight.", (m) => item(() => showMessage(m),
        make("small", "", m.fate), make("b", m.received ? "" : "bad", m.from + " → " + m.to), make("code", "clamp", m.text)));
      break;
    }
    case "Operations":
      showItems("operations", moment.operations.map((op) => ({ ...op, open: !op.answer || op.answer > moment.event })), "No operation has started yet.", (op) => operationItem(op, op.open ? "waiting" : ""));
      break;
    case "Fork":
      for (const now of document.querySelectorAll(".now")) now.textContent = stamp(time, 3);
  }
  for (const row of $("side").querySelectorAll("[data-event]")) row.classList.toggle("current", +row.dataset.event === moment.event);
}

const drawRanges = rangeTable($("ranges"), 0);
function renderState() {
  if (!moment) return;
  const frame = currentFrame(), table = exact?.tables.find((t) => t.title === stateTabs.selected);
  if (stateTabs.selected === "Ranges") {
    drawRanges(frame.ranges || [], machinesOf(frame).filter((m) => m.node));
    $("sampled").textContent = (frame.event === moment.event ? "" : `As of event ${frame.event}. `) + (frame.ranges_not_listed ? `The first ${frame.ranges_not_listed} ranges are not listed.` : "");
  } else if (stateTabs.selected === "Output") {
    showItems("lines", moment.lines.slice(0, playing ? 20 : Infinity), "No output yet.", (line) => eventItem(line, () => showEvent(line.event || 1)));
  } else if (table) {
    const stale = exact.key !== stateKey();
    update($("table").tHead, table.columns, () => [make("tr", "", ...table.columns.map((name) => make("th", "", name)))]);
    showList($("table"), table.rows, "None at this moment.", (row) => row.map((cell) => make("td", "", make("code", "", cell.trimEnd()))));
    $("table").className = stale ? "stale" : "";
    $("table-note").textContent = !stale ? table.note || "" : playing ? "Pause to see the current state." : "Replaying to this moment …";
  }
}

// showCauses lists a chain and moves to its last event, unless the user has moved since the request.
// heading returns the elements above the list.
let chainQuery = null;
async function showCauses(query, heading) {
  const movesAtRequest = moves;
  const chain = await loadChain(query);
  if (!chain) return;
  $("subject").replaceChildren(...heading(chain), make("h3", "", "Chain of causes, latest first"));
  sideTabs.select("Causes");
  $("subject").parentNode.scrollTop = 0;
  if (moves === movesAtRequest) await seek({ event: chain.events[0].event });
}

// loadChain fills the list of causes. It returns null if a later call has overtaken it.
async function loadChain(query) {
  const chain = await call("causes", { ...(chainQuery = query), routine: filter.routine });
  if (chainQuery !== query) return null;
  $("chain").replaceChildren(...chainItems(chain));
  return chain;
}

function chainItems(chain) {
  const more = button("Earlier causes", async () => end.replaceWith(...chainItems(await call("causes", { event: chain.next, routine: filter.routine }))));
  const end = make("p", "quiet", chain.hidden ? `Timers and pings are hidden (${count(chain.hidden, "event")}). ` : "", chain.next ? more : "The chain begins with the run.");
  return [...chain.events.map((e) => eventItem(e, () => seek({ event: e.event }))), end];
}

// A selection is what the panel of causes is about. It is in the address, so that a reload and Back return to it.
let selection = "";
const selectors = {
  event: (event) => showCauses({ event: +event }, () => []),
  op: (id) => showCauses({ operation: +id }, (chain) => [make("h3", "", "Operation " + id), make("p", "", chain.operation.text),
    make("p", "", button("Its story", () => select("story", id)))]),
  violation: (index, v = run.violations[index]) => showCauses({ event: v.event }, () => [
    make("h3", "bad", v.check + ": " + v.summary),
    v.unlocated ? make("p", "warn", "This check names no event. The chain below is only that of the end of the clients' work.") : "",
    v.details ? Object.assign(make("details", "fold", make("summary", "", "Details"), make("pre", "quote", v.details)), { open: !v.operations }) : "",
    v.contradicts ? make("p", "", button("Go to event " + v.contradicts + ", which it contradicts", () => showEvent(v.contradicts))) : "",
    ...(v.operations || []).map((op) => operationItem(op)),
  ]),
  story: showStory,
};

function select(kind, subject) {
  const next = kind + ":" + encodeURIComponent(subject);
  if (selection && selection !== next) history.pushState(null, "", location.hash);
  selection = next;
  remember();
  return selectors[kind](subject);
}

const remember = () => history.replaceState(null, "", `#event=${moment?.event || 1}` + (selection && "&show=" + selection));

// restore returns to the moment and the selection in the address. It reports whether that has any.
async function restore() {
  const [, key, value, kind, subject] = location.hash.match(/^#(event|at)=(\d+)(?:&show=(event|op|violation|story):(.*))?$/) || [];
  selection = kind ? kind + ":" + subject : "";
  if (kind) await selectors[kind](decodeURIComponent(subject));
  if (key) await seek({ [key]: Math.min(+value, key === "at" ? run.end : run.events) });
  return Boolean(key);
}

// showStory lists what an operation has read, wrote and locked, or the last operations on a key.
async function showStory(of) {
  const story = await call("story", { of: String(of), before: moment?.event || run.events });
  chainQuery = null;
  $("subject").replaceChildren(make("h3", "", story.title));
  $("chain").replaceChildren(...story.entries.map((e) => item(() => seek(e.event ? { event: e.event } : { at: e.at_ns }),
    make("small", "", stamp(e.at_ns)), make("b", "", e.where), e.text, e.source ? make("code", "clamp", e.source) : "")));
  sideTabs.select("Causes");
}

const showEvent = (event) => select("event", event);
const showOperation = (id) => select("op", id);
const showViolation = (v) => select("violation", run.violations.indexOf(v));
const showMessage = (m) => showCauses({ event: m.received || m.sent }, () => [make("h3", "", `Message ${m.from} → ${m.to}`),
  make("p", "", `Sent at ${stamp(m.start)}, ` + (m.received ? "delivered after " + charts.millis((m.end - m.start) / 1e6) : "never delivered")), make("pre", "quote", m.text)]);

function setUpPrompt() {
  const output = $("sql-output"), input = $("sql-input");
  let restart = true, prompt = "", last = "", running = null;
  const print = (...parts) => { output.append(...parts); output.scrollTop = output.scrollHeight; sessionStorage.setItem(transcript, output.textContent); };
  const transcript = "sql " + futures[runID].trace;
  output.textContent = sessionStorage.getItem(transcript) || "";
  $("sql-restart").onclick = () => { restart = true; output.replaceChildren(); sessionStorage.removeItem(transcript); };
  $("sql-form").onsubmit = async (e) => {
    e.preventDefault();
    if (running) return running.abort();
    if (!input.value.trim()) return;
    setPlaying(false);
    const { event, at } = moment.events[0];
    [last, input.value, running, $("sql-run").textContent] = [input.value, "", new AbortController(), "Cancel"];
    try {
      const result = await call("sql", { event, input: last, restart }, running.signal);
      if (result.opened) print(make("span", "quiet", `-- new session after event ${event}\n`));
      print(make("b", "", (result.opened ? stamp(at) + "> " : prompt) + last + "\n"), result.output);
      [restart, prompt] = [false, result.prompt];
    } catch (error) {
      print(make("span", "bad", (running.signal.aborted ? "Canceled." : error.message) + "\n"));
    }
    [running, $("sql-run").textContent] = [null, "Run"];
  };
  input.onkeydown = (e) => {
    if (e.key === "ArrowUp" && !input.value) input.value = last;
    if (e.key !== "Enter" || e.shiftKey) return;
    e.preventDefault();
    if (!running) $("sql-form").requestSubmit();
  };
}
