// The live page. It receives State from /events and polls /activity.
const clock = (seconds) => seconds.toFixed(1) + " s";

// A double click would inject a fault twice.
let lastPost = {};
async function post(path, body) {
  const now = performance.now();
  if (path === lastPost.path && body === lastPost.body && now - lastPost.at < 600) return;
  lastPost = { path, body, at: now };
  try {
    const response = await fetch(path, { method: "POST", body });
    $("wrong").textContent = response.ok ? "" : await response.text();
  } catch {
    $("wrong").textContent = "The session has ended.";
  }
}
$("ask").onsubmit = (e) => { e.preventDefault(); if ($("text").value.trim()) post("/fault", $("text").value); };
$("heal").onclick = () => post("/heal");
$("end").onclick = async () => {
  [$("end").disabled, $("verdict").hidden, $("verdict").textContent] = [true, false, "The faults heal, and the session is judged …"];
  $("verdict").textContent = await fetch("/end", { method: "POST" }).then((response) => response.text(), () => "The session has ended. Its terminal has the verdict.");
};

let nodes = [];
function showState(s) {
  $("time").textContent = s.time;
  $("clients").textContent = count(s.clients, "connection");
  $("trips").textContent = (s.round_trips || []).map((r) => `${r.a} – ${r.b} ${r.min.toFixed(0)} ms`).join(", ") || "one region";
  $("kept").textContent = s.kept < 99 ? `runs at ${s.kept.toFixed(0)} % of real time` : "";
  nodes = (s.regions || []).flatMap((r) => r.nodes);
  showCluster($("regions"), s.regions || [], (fault) => post("/fault", fault));
  for (const n of nodes) $("node-" + n.name).dataset.faults = (n.faults || []).join(", ");
  const faults = (s.faults || []).slice(-20).reverse();
  update($("faults"), faults, () => faults.length
    ? faults.map((f) => make("li", f.active ? "" : "over", (f.began ? f.began + " " : "pending: ") + f.text + (f.active ? "" : " (ended)")))
    : [make("li", "over", "No faults yet.")]);
  $("cut").hidden = !s.cut;
  if (s.cut) $("cut").textContent = `A connection was cut ${s.cut.done ? "after" : "before"} its commit: ` + (s.cut.statements || []).join("; ");
}

let activity = { now: 0, window: 1 };
const chartOptions = { height: 190, legend: true, range: () => [Math.max(activity.now - activity.window, 0), Math.max(activity.now, 30)], bands: () => activity.bands };
const latency = charts.add($("latency"), { ...chartOptions, latency: true, data: [[], [], []],
  series: [charts.line("p50", "s-ok", charts.millis), charts.line("p99", "q99", charts.millis)] });
const throughput = charts.add($("throughput"), { ...chartOptions, latency: false, data: [[], [], [], []],
  series: [charts.line("ok", "s-ok", charts.rate), charts.line("failed", "s-fail", charts.rate, [6, 3]), charts.line("retries", "s-info", charts.rate, [2, 3])] });

// The current second is incomplete, so it is left out. A zoomed chart stands still.
function showCharts(a) {
  const bySecond = new Map((a.seconds || []).map((s) => [s.at, s])), seconds = [];
  for (let at = Math.max(Math.floor(a.now) - a.window, 0); at + 1 <= a.now; at++) seconds.push(bySecond.get(at) || { at });
  const times = seconds.map((s) => s.at + 0.5), column = (key, missing) => seconds.map((s) => s[key] || missing);
  if (!latency.zoomed) {
    latency.setData([times, column("p50", null), column("p99", null)]);
    throughput.setData([times, column("ok", 0), column("failed", 0), column("retries", 0)]);
  }
  const families = [...new Set((a.bands || []).map((b) => b.family))].sort();
  update($("families"), families, () => families.map((f) => make("li", "", make("i", "swatch fam-" + f), f + " fault")));
}

const drawRanges = rangeTable($("ranges"), 4000);
function showRanges(a) {
  drawRanges(a.ranges || [], nodes);
  showList($("moves"), a.moves?.toReversed(), "No range has changed yet.", (m) => [make("td", "n", clock(m.at)), make("td", "", m.text)]);
  $("omitted").textContent = (a.ranges_not_listed ? `The first ${a.ranges_not_listed} ranges are not listed. ` : "") +
    (a.moves_not_recorded ? `The list of changes is full; ${a.moves_not_recorded} later ones were not recorded.` : "");
}

function statementCells(s) {
  const outcome = s.error ? (s.code ? s.code + " " : "") + (s.client_retry ? "client must retry" : s.error) : s.tag || "ok";
  const result = make("td", s.error ? "bad" : "", make("span", "clamp", outcome), s.retries ? make("b", "", s.retries === 1 ? "1 retry" : s.retries + " retries") : "");
  const text = make("td", "sql", make("code", "clamp", s.text));
  [result.title, text.title] = [s.error || "", s.text];
  return [make("td", "n", clock(s.at)), make("td", "", "c" + s.conn), text, make("td", "n", charts.millis(s.ms)), result];
}

async function poll() {
  const response = await fetch("/activity").catch(() => null);
  if (!response?.ok) return;
  activity = await response.json();
  showCharts(activity);
  showRanges(activity);
  showList($("statements"), activity.statements?.toReversed(), "No statement yet. Connect to one of the URLs above.", statementCells);
  showList($("troubled"), activity.troubled?.toReversed(), "None so far.", statementCells);
}

// Events pace the polls, so polling stops when the session ends and resumes with the next one.
let polling = false;
const events = new EventSource("/events");
events.onerror = () => { $("ended").textContent = "The session has ended."; };
events.onmessage = (e) => {
  $("ended").textContent = "";
  showState(JSON.parse(e.data));
  if (polling) return;
  polling = true;
  poll().finally(() => setTimeout(() => { polling = false; }, 400));
};
