// Components of the live page and the viewer.
const $ = (id) => document.getElementById(id);
const count = (n, noun) => n.toLocaleString("en") + " " + noun + (n === 1 ? "" : "s");

// make returns an element. Strings among its children become text, never markup.
function make(tag, className, ...children) {
  const e = document.createElement(tag);
  e.className = className;
  e.append(...children);
  return e;
}

// update replaces an element's children only if the data has changed, so that clicks and selections
// survive a refresh.
const rendered = new WeakMap();
function update(element, data, render) {
  const key = JSON.stringify(data);
  if (rendered.get(element) === key) return;
  rendered.set(element, key);
  element.replaceChildren(...render());
}

const button = (label, onclick, title = "") => Object.assign(make("button", "", label), { type: "button", onclick, title });

// showList fills a table, in the order of the list.
function showList(table, list, placeholder, cellsOf) {
  update(table.tBodies[0], list ?? [], () => list?.length
    ? list.map((item) => make("tr", "", ...cellsOf(item)))
    : [make("tr", "", Object.assign(make("td", "quiet", placeholder), { colSpan: 9 }))]);
}

function faultButtons(target, duration, onFault) {
  const faults = {
    crash: `crash ${target} for ${duration}`,
    partition: `partition isolate ${target} for ${duration}`,
    "skew clock": `clock-offset ${target} for ${duration} by=200ms`,
  };
  return make("span", "actions", ...Object.entries(faults).map(([label, fault]) => button(label, () => onFault(fault), fault)));
}

// showCluster draws machines by region and zone. A region is {name, url, nodes, clients}, and a machine
// {name, zone, state, url, leases, replicas, note}. Each machine's element has the ID "node-NAME".
function showCluster(element, regions, onFault) {
  const machine = (n, ...rest) => Object.assign(make("div", "", make("i", "dot"), make("b", "", n.name), ...rest), { id: "node-" + n.name, title: n.url || "" });
  const zones = (r) => [...new Set(r.nodes.map((n) => n.zone))].map((zone) => make("div", "zone", Object.assign(make("small", "", zone), { title: "zone " + zone }),
    make("div", "machines", ...r.nodes.filter((n) => n.zone === zone).map((n) => machine(n, make("span", "quiet"), faultButtons(n.name, "10s", onFault))))));
  update(element, regions.map((r) => [r.name, r.url, r.nodes.map((n) => n.name)]), () => regions.map((r) => make("div", "region",
    make("div", "row", make("h3", "", r.name), faultButtons("region:" + r.name, "20s", onFault)), r.url ? make("code", "", r.url) : "",
    ...zones(r), r.clients?.length ? make("div", "clients", ...r.clients.map((c) => machine(c))) : "")));
  for (const r of regions) {
    for (const c of r.clients || []) $("node-" + c.name).className = "client " + c.state;
    for (const n of r.nodes) {
      const row = $("node-" + n.name), load = n.replicas === undefined ? n.note || "up" : count(n.leases || 0, "lease") + "\n" + count(n.replicas, "replica");
      row.className = "row machine " + n.state;
      row.querySelector(".quiet").textContent = n.state === "up" ? load : n.state;
    }
  }
}

// rangeTable returns a function that draws ranges (webui.Range) against nodes, and highlights the
// replicas that have changed within the last highlightMillis.
function rangeTable(table, highlightMillis) {
  let cells = new Map(); // each replica's symbol and the time of its last change, by range and node
  return (ranges, nodes) => {
    const previous = cells;
    cells = new Map();
    const rows = ranges.map((r) => nodes.map((n) => {
      const replica = (r.replicas || []).find((name) => name.split(" ")[0] === n.name), key = r.name + " " + n.name, old = previous.get(key);
      const symbol = !replica ? "" : r.leaseholder === n.name ? "●" : replica === n.name ? "○" : "◌";
      const changed = previous.size && symbol !== (old?.symbol ?? "") ? performance.now() : old?.changed ?? -Infinity;
      cells.set(key, { symbol, changed });
      return { symbol, className: "cell" + (n.state === "up" ? "" : " down") + (r.leader === n.name ? " leader" : "") + (performance.now() - changed < highlightMillis ? " moved" : "") };
    }));
    const names = nodes.map((n) => n.name);
    update(table.tHead, names, () => [make("tr", "", make("th", "", "Range"), make("th", "", "Start key and tables"), make("th", "n", "Bytes"), ...names.map((name) => make("th", "cell", name)))]);
    update(table.tBodies[0], [ranges, rows], () => ranges.map((r, i) => make("tr", "",
      make("td", "nowrap", r.name), make("td", "", make("code", "clamp", r.label)), make("td", "n", r.bytes.toLocaleString("en")),
      ...rows[i].map((cell) => make("td", cell.className, cell.symbol)))));
  };
}
