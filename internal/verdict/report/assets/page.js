"use strict";
const data = JSON.parse(document.getElementById("data").textContent);

(function () {
  const { dots, line, millis, rate } = charts;
  const shared = { range: () => [0, data.span], bands: () => data.bands, marks: data.marks };
  const add = (id, options) => charts.add(document.getElementById(id), { ...shared, ...options });
  if (data.points[0] && document.getElementById("points")) {
    add("points", { height: 300, latency: true, legend: false, circles: true, data: data.points, series: [dots("ok", "s-ok", "99"), dots("failed", "s-fail", "ee"), dots("unknown", "s-info", "ee")] });
    add("quant", { height: 230, latency: true, legend: true, data: data.quant, series: [line("p50", "q50", millis), line("p95", "q95", millis, [6, 3]), line("p99", "q99", millis)] });
    add("rate", { height: 210, latency: false, legend: true, data: data.rate, series: [line("ok", "s-ok", rate), line("failed", "s-fail", rate, [6, 3]), line("unknown", "s-info", rate, [2, 3])] });
  }

  // A link to a folded example unfolds it.
  addEventListener("hashchange", () => {
    const target = document.getElementById(decodeURIComponent(location.hash.slice(1)));
    if (target instanceof HTMLDetailsElement) target.open = true;
  });
})();
