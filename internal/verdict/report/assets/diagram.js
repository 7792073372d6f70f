// The space-time diagram. diagramData in diagram.go describes its input.
(function () {
  const d = data.diagram, $ = (id) => document.getElementById(id), svg = $("diagram"), tip = $("diagram-tip");
  if (!d) return;
  for (const key of ["ops", "steps", "links", "messages", "faults", "marks"]) d[key] ||= [];
  const left = 128, right = 14, padding = 16, top = 24, laneHeight = d.lanes.length > 14 ? 32 : d.lanes.length > 5 ? 40 : 60;
  const bottom = top + laneHeight * d.lanes.length, colors = 6, charWidth = 6.3;
  const times = [...new Set([d.ops, d.steps, d.messages, d.faults].flat().flatMap((item) => [item.start, item.end]))].sort((a, b) => a - b);

  // positions maps each time to a place between 0 and 1. Latencies range from microseconds to
  // seconds, so by default the width of a gap grows only with the logarithm of its duration.
  let positions, view = [0, 1], width;
  function layOut() {
    const weight = $("diagram-scale").checked ? (ns) => ns : (ns) => 0.15 + Math.log10(1 + ns / 2e4);
    let sum = 0;
    const offsets = times.map((t, i) => (sum += i ? weight(t - times[i - 1]) : 0));
    positions = new Map(times.map((t, i) => [t, sum ? offsets[i] / sum : 0.5]));
  }
  const plotWidth = () => width - left - right - 2 * padding;
  const x = (t) => left + padding + ((positions.get(t) - view[0]) / (view[1] - view[0])) * plotWidth();
  const positionAt = (px) => view[0] + ((px - left - padding) / plotWidth()) * (view[1] - view[0]);
  const y = (lane) => top + laneHeight * (lane + 0.5);
  const inView = (item) => x(item.end) >= left && x(item.start) <= width - right;
  const colorOf = (item) => (item.op < 0 ? "" : " op" + (item.op % colors));

  const tips = new WeakMap();
  function add(parent, tag, attributes, item) {
    const e = document.createElementNS("http://www.w3.org/2000/svg", tag);
    for (const [name, value] of Object.entries(attributes)) e.setAttribute(name, value);
    if (item) tips.set(e, item.tip);
    return parent.appendChild(e);
  }
  function text(parent, content, attributes) {
    const e = add(parent, "text", attributes);
    e.textContent = content;
    return e;
  }

  // label draws a text unless it would overlap an earlier one or leave the plot.
  let boxes;
  function label(parent, content, px, py, className) {
    const w = content.length * charWidth + 6;
    if (!content || px < left || px + w > width || boxes.some((b) => px < b.px + b.w && b.px < px + w && Math.abs(b.py - py) < 12)) return false;
    boxes.push({ px, py, w });
    text(parent, content, { x: px, y: py, class: className });
    return true;
  }

  function drawAxis() {
    const shown = times.filter((t) => x(t) >= left && x(t) <= width - right);
    const digits = shown[shown.length - 1] - shown[0] > 1e8 ? 3 : 6;
    let free = 0;
    for (const t of shown) {
      if (x(t) < free || x(t) > width - 40) continue;
      add(svg, "line", { class: "grid", x1: x(t), x2: x(t), y1: top, y2: bottom + 4 });
      text(svg, (t / 1e9).toFixed(digits) + " s", { x: x(t), y: bottom + 17, "text-anchor": "middle" });
      free = x(t) + 100;
    }
    d.lanes.forEach((lane, i) => {
      add(svg, "line", { class: "base", x1: left, x2: width - right, y1: y(i), y2: y(i) });
      add(text(svg, lane.name, { class: "lane", x: 0, y: y(i) + 4 }), "tspan", { dx: 6 }).textContent = lane.note.slice(0, 14);
    });
  }

  // A message that was not delivered ends in a cross, part of the way to its receiver.
  function drawMessage(parent, m) {
    const lost = m.class === "lost", x1 = x(m.start), y1 = y(m.from);
    const x2 = lost ? x1 + 14 : x(m.end), y2 = lost ? y1 + (y(m.to) - y1) * 0.7 : y(m.to);
    const g = add(parent, "g", { class: "message " + (m.class || "") + colorOf(m) }, m);
    add(g, "line", { class: "hit", x1, y1, x2, y2 });
    add(g, "line", { class: "shaft", x1, y1, x2, y2 });
    const angle = (Math.atan2(y2 - y1, x2 - x1) * 180) / Math.PI;
    add(g, "path", { class: "head", d: lost ? "M-4-4L4 4M-4 4L4-4" : "M-3 0L-9-2.5V2.5Z", transform: `translate(${x2} ${y2}) rotate(${angle})` });
  }

  // Labels are placed halfway between two lanes, where they hide no step.
  function labelMessage(parent, m) {
    const lanes = Math.abs(m.to - m.from) || 1, x1 = x(m.start), x2 = m.class === "lost" ? x1 + 20 : x(m.end);
    for (let i = 0; i < Math.min(lanes, 2); i++) {
      const share = (i + 0.5) / lanes;
      if (label(parent, m.label || "", x1 + (x2 - x1) * share + 5, y(m.from) + (y(m.to) - y(m.from)) * share + 4, "label" + colorOf(m))) return;
    }
  }

  function draw() {
    width = svg.clientWidth;
    boxes = [];
    tip.hidden = true;
    svg.replaceChildren();
    svg.setAttribute("height", bottom + 24);
    svg.dataset.view = view.map((v) => v.toFixed(3)).join(" ");
    drawAxis();
    const box = { x: left, y: 0, width: Math.max(width - left, 1), height: bottom };
    const plot = add(svg, "svg", { ...box, viewBox: Object.values(box).join(" ") });
    const shapes = add(plot, "g", {}), labels = add(plot, "g", {});
    const span = (item, minWidth) => {
      const from = Math.max(x(item.start), left - 5);
      return { x: from, width: Math.max(Math.min(x(item.end), width + 5) - from, minWidth) };
    };
    for (const op of d.ops.filter(inView)) label(labels, op.label, Math.max(x(op.start), left + 2), y(op.from) - 11, "label name" + colorOf(op));
    // Faults are stripes below their lanes. Overlapping shades would hide the arrows.
    const stripes = [];
    for (const f of d.faults.filter(inView)) {
      for (let lane = f.from; lane <= f.to; lane++) {
        const depth = stripes.filter((s) => s.lane === lane && s.start <= f.end && f.start <= s.end).length;
        stripes.push({ ...f, lane });
        add(shapes, "rect", { class: "fault fam-" + f.class, ...span(f, 3), y: y(lane) + 5 + (depth % 3) * 4, height: 3 }, f);
      }
      label(labels, f.label || "", Math.max(x(f.start), left) + 4, y(f.from) - 4, "");
    }
    for (const m of d.marks.filter(inView)) {
      add(shapes, "line", { class: "wrong", x1: x(m.start), x2: x(m.start), y1: 4, y2: bottom }, m);
      const caption = "violation: " + m.label, before = x(m.start) - caption.length * (charWidth + 1) - 8;
      label(labels, caption, before > left ? before : x(m.start) + 6, 14, "bad");
    }
    for (const op of d.ops.filter(inView)) add(add(shapes, "g", { class: "operation" + colorOf(op) }, op), "rect", { ...span(op, 3), y: y(op.from) - 7, height: 14, rx: 3 });
    for (const l of d.links.filter(inView)) add(shapes, "line", { class: "link" + (l.from === l.to ? "" : " remote") + colorOf(l), x1: x(l.start), y1: y(l.from), x2: x(l.end), y2: y(l.to) });
    const messages = d.messages.filter(inView);
    for (const m of messages) drawMessage(shapes, m);
    for (const s of d.steps.filter(inView)) add(shapes, "circle", { class: "step" + colorOf(s), cx: x(s.start), cy: y(s.from), r: 3 }, s);
    // Labels would hide the arrows of a crowded view.
    const critical = messages.filter((m) => m.class === "critical"), room = width / 22;
    if (critical.length < room) for (const m of critical) labelMessage(labels, m);
    if (messages.length < room) for (const m of messages) if (m.class !== "critical") labelMessage(labels, m);
  }

  function show(from, to) {
    const size = Math.min(Math.max(to - from, 1e-7), 1), start = Math.min(Math.max(from, 0), 1 - size);
    view = [start, start + size];
    draw();
  }
  const zoom = (factor, center = (view[0] + view[1]) / 2) => show(center - (center - view[0]) * factor, center + (view[1] - center) * factor);
  const pan = (share) => show(...view.map((v) => v + (view[1] - view[0]) * share));
  const pointer = (e) => e.clientX - svg.getBoundingClientRect().left;

  function hover(e) {
    const content = tips.get(e.target) || tips.get(e.target.parentNode);
    tip.hidden = !content;
    if (!content) return;
    tip.textContent = content;
    const frame = tip.parentNode.getBoundingClientRect();
    tip.style.left = Math.max(Math.min(e.clientX - frame.left + 14, frame.width - tip.offsetWidth - 8), 0) + "px";
    tip.style.top = e.clientY - frame.top + (e.clientY + tip.offsetHeight + 24 > innerHeight ? -tip.offsetHeight - 12 : 16) + "px";
  }

  let drag = null;
  svg.addEventListener("mousedown", (e) => { if (e.button === 0) drag = { from: pointer(e) }; });
  svg.addEventListener("mousemove", (e) => {
    if (!drag) return hover(e);
    drag.shade ||= add(svg, "rect", { class: "selection", y: top, height: bottom - top });
    drag.shade.setAttribute("x", Math.min(drag.from, pointer(e)));
    drag.shade.setAttribute("width", Math.abs(drag.from - pointer(e)));
  });
  addEventListener("mouseup", (e) => {
    if (!drag) return;
    const [from, to] = [drag.from, pointer(e)].sort((a, b) => a - b);
    drag.shade?.remove();
    drag = null;
    if (to - from > 5) show(positionAt(from), positionAt(to));
  });
  svg.addEventListener("mouseleave", () => { tip.hidden = true; });
  svg.addEventListener("dblclick", () => show(0, 1));
  // A plain vertical wheel scrolls the page. Browsers report a pinch as a wheel with the control key.
  svg.addEventListener("wheel", (e) => {
    if (e.ctrlKey) zoom(Math.exp(e.deltaY / 200), positionAt(pointer(e)));
    else if (Math.abs(e.deltaX) > Math.abs(e.deltaY)) pan(e.deltaX / plotWidth());
    else return;
    e.preventDefault();
  }, { passive: false });
  $("diagram-in").onclick = () => zoom(0.5);
  $("diagram-out").onclick = () => zoom(2);
  $("diagram-earlier").onclick = () => pan(-0.5);
  $("diagram-later").onclick = () => pan(0.5);
  $("diagram-all").onclick = () => show(0, 1);
  $("diagram-scale").onchange = () => { layOut(); show(0, 1); };
  for (const op of d.ops) {
    const button = $("diagram-ops").appendChild(document.createElement("button"));
    button.textContent = op.label;
    button.title = op.tip;
    button.className = colorOf(op);
    button.onclick = () => show(positions.get(op.start), positions.get(op.end));
  }
  addEventListener("resize", draw);
  layOut();
  draw();
})();
