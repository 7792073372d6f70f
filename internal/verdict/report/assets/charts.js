"use strict";
// charts draws time series in the style of the report, with uPlot.
//
// charts.add(host, options) adds a chart to an element and returns its uPlot. All charts of a page
// share their cursor and zoom. The options are:
//   data, series  as for uPlot, without the series of the time; see charts.line and charts.dots
//   height        in pixels
//   latency       true for a logarithmic axis of milliseconds, false for a linear one of rates
//   legend        whether to show the values at the cursor
//   range()       the [first, last] second that is shown without zoom
//   bands()       the faults to shade, as {family, from, to, label}
//   marks         the violations, as {at, label, points}; circles: whether to circle their points
const charts = (function () {
  const all = [];
  const color = (name) => getComputedStyle(document.documentElement).getPropertyValue("--" + name).trim();
  const seconds = (v) => (v == null ? "–" : v.toFixed(2) + " s");
  const millis = (v) => (v == null ? "–" : v >= 1000 ? (v / 1000).toFixed(2) + " s" : v < 10 ? v.toFixed(2) + " ms" : v.toFixed(0) + " ms");
  const rate = (v) => (v == null ? "–" : v.toFixed(v < 10 ? 1 : 0) + " /s");

  function clipped(u, draw) {
    u.ctx.save();
    u.ctx.beginPath();
    u.ctx.rect(u.bbox.left, u.bbox.top, u.bbox.width + 2, u.bbox.height);
    u.ctx.clip();
    draw(u.ctx);
    u.ctx.restore();
  }

  // Each family is filled as one path, so that overlapping faults do not darken the chart.
  function drawBands(u, bands) {
    clipped(u, (ctx) => {
      for (const family of new Set(bands.map((b) => b.family))) {
        ctx.fillStyle = color(family);
        for (const [alpha, height] of [[0.12, u.bbox.height], [0.85, 3 * devicePixelRatio]]) {
          ctx.globalAlpha = alpha;
          ctx.beginPath();
          for (const b of bands.filter((b) => b.family === family)) {
            const from = u.valToPos(b.from, "x", true), to = u.valToPos(b.to, "x", true);
            ctx.rect(from, u.bbox.top, Math.max(to - from, 2), height);
          }
          ctx.fill();
        }
      }
      const px = devicePixelRatio;
      Object.assign(ctx, { globalAlpha: 1, fillStyle: color("ink"), font: `${12 * px}px system-ui, sans-serif`, textAlign: "left" });
      let right = -Infinity, row = 0; // a label that would cover the previous one goes below it
      for (const b of bands.filter((b) => b.label).toSorted((a, b) => a.from - b.from)) {
        const width = Math.max(...b.label.map((line) => ctx.measureText(line).width));
        const x = Math.min(u.valToPos(b.from, "x", true) + 4 * px, u.bbox.left + u.bbox.width - width);
        [row, right] = [x < right ? row + 2 : 0, Math.max(right, x + width)];
        b.label.forEach((line, i) => ctx.fillText(line, x, u.bbox.top + (16 + 14 * (row + i)) * px));
      }
    });
  }

  function drawMarks(u, marks, circles) {
    const px = devicePixelRatio;
    clipped(u, (ctx) => (marks || []).forEach((m, i) => {
      const x = u.valToPos(m.at, "x", true), y = u.bbox.top + (18 + 15 * i) * px;
      ctx.strokeStyle = ctx.fillStyle = color("violation");
      ctx.lineWidth = 2 * px;
      ctx.setLineDash([6 * px, 4 * px]);
      ctx.beginPath();
      ctx.moveTo(x, u.bbox.top);
      ctx.lineTo(x, u.bbox.top + u.bbox.height);
      ctx.stroke();
      ctx.setLineDash([]);
      for (const [at, latency] of (circles && m.points) || []) {
        ctx.beginPath();
        ctx.arc(u.valToPos(at, "x", true), u.valToPos(latency, "y", true), 6 * px, 0, 2 * Math.PI);
        ctx.stroke();
      }
      const onLeft = x > u.bbox.left + u.bbox.width * 0.8, textX = x + (onLeft ? -7 : 7) * px;
      ctx.font = "600 " + 12 * px + "px system-ui, sans-serif";
      ctx.textAlign = onLeft ? "right" : "left";
      ctx.textBaseline = "alphabetic";
      ctx.strokeStyle = color("card");
      ctx.lineWidth = 3 * px;
      ctx.lineJoin = "round";
      ctx.strokeText(m.label, textX, y);
      ctx.fillText(m.label, textX, y);
    }));
  }

  // On a logarithmic axis only powers of ten have a label and a line.
  const isDecade = (v) => v > 0 && Math.abs(Math.log10(v) - Math.round(Math.log10(v))) < 1e-9;
  const decadeLabels = (u, vs) => vs.map((v) => (v != null && isDecade(v) ? (v >= 1000 ? v / 1000 + " s" : v + " ms") : null));
  const onlyDecades = (u, vs) => vs.map((v) => (isDecade(v) ? v : null));

  function axes(latency) {
    const grid = { stroke: () => color("line"), width: 1 }, ticks = { ...grid, size: 4 };
    const base = { stroke: () => color("quiet"), grid, ticks, font: "12px system-ui, sans-serif" };
    const y = latency
      ? { values: decadeLabels, filter: onlyDecades, grid: { ...grid, filter: onlyDecades }, ticks: { ...ticks, filter: onlyDecades } }
      : { values: (u, vs) => vs.map((v) => v + " /s") };
    return [{ ...base, values: (u, vs) => vs.map((v) => v + " s"), size: 34 }, { ...base, ...y, size: 68 }];
  }

  function add(host, o) {
    const u = new uPlot({
      width: host.clientWidth,
      height: o.height,
      legend: { show: o.legend },
      cursor: { sync: { key: "run" }, drag: { x: true, y: false }, points: { show: o.legend } },
      scales: {
        x: { time: false, range: (u, lo, hi) => (u.zoomed && lo != null && lo !== hi ? [lo, hi] : o.range()) },
        y: o.latency
          ? { distr: 3, range: (u, lo, hi) => (lo == null ? [1, 1000] : uPlot.rangeLog(lo, hi, 10, true)) }
          : { range: (u, lo, hi) => [0, hi > 0 ? hi * 1.08 : 1] },
      },
      axes: axes(o.latency),
      series: [{ label: "Time", value: (u, v) => seconds(v) }, ...o.series],
      hooks: {
        setScale: [(u, key) => { if (key === "x" && u.scales.x.min != null) host.dataset.shown = u.scales.x.min.toFixed(1) + " " + u.scales.x.max.toFixed(1); }],
        drawClear: [(u) => drawBands(u, o.bands() || [])],
        draw: [(u) => drawMarks(u, o.marks, o.circles)],
        setSelect: [(u) => { for (const c of all) c.zoomed = u.select.width > 0 || c.zoomed; }],
      },
    }, o.data, host);
    u.over.addEventListener("dblclick", () => { for (const c of all) c.zoomed = false; }, true);
    u.host = host;
    all.push(u);
    document.documentElement.dataset.charts = String(all.length);
    return u;
  }

  const dots = (label, name, alpha) => ({
    label,
    stroke: () => color(name),
    paths: () => null,
    points: { show: true, size: 3, width: 0, stroke: null, fill: () => color(name) + alpha },
    value: (u, v) => millis(v),
  });

  // A value between two gaps has no line, so it is drawn as a point.
  function isolated(u, series) {
    const ys = u.data[series], indexes = [];
    ys.forEach((y, i) => { if (y != null && ys[i - 1] == null && ys[i + 1] == null) indexes.push(i); });
    return indexes.length ? indexes : null;
  }
  const line = (label, name, format, dash) => ({
    label, dash,
    stroke: () => color(name),
    width: 1.75,
    points: { show: false, filter: isolated, size: 4, fill: () => color(name) },
    value: (u, v) => format(v),
  });

  let resizing = 0;
  addEventListener("resize", () => {
    cancelAnimationFrame(resizing);
    resizing = requestAnimationFrame(() => { for (const u of all) u.setSize({ width: u.host.clientWidth, height: u.height }); });
  });
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => { for (const u of all) u.redraw(false, true); });
  return { add, dots, line, millis, rate };
})();
