// The time line, and helpers for both canvases. Times are virtual nanoseconds.
const stamp = (ns, digits = 6) => "T+" + (ns / 1e9).toFixed(digits) + "s";
const clamp = (v, low, high) => Math.min(Math.max(v, low), high);
const colors = new Map();
function color(name) {
  if (!colors.has(name)) colors.set(name, getComputedStyle(document.body).getPropertyValue("--" + name) || color("other"));
  return colors.get(name);
}

// resizeCanvas returns the cleared context of a canvas, in CSS pixels.
function resizeCanvas(canvas) {
  [canvas.width, canvas.height] = [canvas.clientWidth * devicePixelRatio, canvas.clientHeight * devicePixelRatio];
  const g = canvas.getContext("2d");
  g.scale(devicePixelRatio, devicePixelRatio);
  g.font = "11px system-ui, sans-serif";
  g.textBaseline = "middle";
  return g;
}

function showTip(e, text) {
  const tip = $("tip");
  if ((tip.hidden = !text)) return;
  tip.textContent = text;
  tip.style.left = clamp(e.clientX + 12, 0, innerWidth - 490) + "px";
  tip.style.top = e.clientY + 16 + "px";
}

class Timeline {
  static left = 70;
  static faultsTop = 18;
  static dotsHeight = 42;

  // on has the callbacks seek(time), violation(v), fault(index, span) and operation(id).
  constructor(element, run, on) {
    Object.assign(this, { element, run, on, from: 0, to: run.end, at: 0, shapes: [] });
    this.packFaults();
    this.dotsTop = Timeline.faultsTop + this.rows * this.rowHeight + 5;
    this.bottom = this.dotsTop + Timeline.dotsHeight;
    element.style.height = this.bottom + 20 + "px";
    element.ariaValueMax = run.end / 1e9;
    this.listen();
    new ResizeObserver(() => this.draw()).observe(element);
  }

  // packFaults puts each span into the first row that is free at its start.
  packFaults() {
    const ends = [];
    this.spans = this.run.faults.flatMap((fault, index) => fault.spans.map((span) => ({ ...span, fault, index }))).sort((a, b) => a.start - b.start);
    for (const s of this.spans) {
      const free = ends.findIndex((end) => end < s.start);
      ends[(s.row = free < 0 ? ends.length : free)] = s.end + this.run.end / 400;
    }
    this.rows = Math.max(ends.length, 1);
    this.rowHeight = clamp(Math.floor(76 / this.rows), 3, 14);
  }

  x(time) { return Timeline.left + ((time - this.from) / (this.to - this.from)) * (this.width - Timeline.left - 6); }
  timeAt(x) { return Math.round(clamp(this.from + ((x - Timeline.left) / (this.width - Timeline.left - 6)) * (this.to - this.from), this.from, this.to)); }

  show(from, length) {
    length = Math.min(Math.max(length, 1e4), this.run.end);
    this.from = clamp(from, 0, this.run.end - length);
    this.to = this.from + length;
    this.draw();
  }
  zoom(factor, center = this.at) { this.show(center - (center - this.from) * factor, (this.to - this.from) * factor); }

  // moveTo moves the playhead, and scrolls a zoomed time line to it.
  moveTo(time) {
    this.at = time;
    if (time < this.from || time > this.to) this.show(time - (this.to - this.from) / 4, this.to - this.from);
    this.element.ariaValueNow = time / 1e9;
    this.placeHead();
  }
  placeHead() {
    $("playhead").hidden = this.at < this.from || this.at > this.to;
    $("playhead").style.transform = `translateX(${this.x(this.at)}px)`;
  }

  draw() {
    const g = resizeCanvas(this.element.firstChild);
    [this.width, this.shapes] = [this.element.clientWidth, []];
    this.drawAxis(g);
    g.rect(Timeline.left, 0, this.width, this.bottom);
    g.clip();
    this.drawFaults(g);
    this.drawOperations(g);
    this.drawViolations(g);
    this.placeHead();
  }

  drawAxis(g) {
    const rough = (this.to - this.from) / (this.width / 100), power = 10 ** Math.floor(Math.log10(rough));
    const step = power * [1, 2, 5, 10].find((n) => n * power >= rough), digits = clamp(9 - Math.floor(Math.log10(step)), 0, 9);
    for (let t = Math.ceil(this.from / step) * step; t <= this.to; t += step) {
      g.fillStyle = color("soft");
      g.fillRect(this.x(t), Timeline.faultsTop, 1, this.bottom - Timeline.faultsTop + 3);
      g.fillStyle = color("quiet");
      if (this.x(t) < this.width - 30) g.fillText(stamp(t, digits), this.x(t) - 12, this.bottom + 11);
    }
    g.fillText(this.spans.length ? "faults" : "no faults", 0, (Timeline.faultsTop + this.dotsTop) / 2 - 2);
    g.fillText("operations", 0, this.dotsTop + 14);
    g.fillText(this.run.stride > 1 ? "1 in " + this.run.stride : "by latency", 0, this.dotsTop + 27);
  }

  drawFaults(g) {
    for (const s of this.spans.filter((s) => s.end >= this.from && s.start <= this.to)) {
      const x = Math.max(this.x(s.start), Timeline.left), w = Math.max(Math.min(this.x(s.end), this.width) - x, 3);
      const y = Timeline.faultsTop + s.row * this.rowHeight, h = this.rowHeight - 1;
      g.globalAlpha = s.fault.nothing || s.end - s.start > this.run.end / 3 ? 0.3 : 0.9;
      g.fillStyle = color(s.fault.family);
      g.fillRect(x, y, w, h);
      g.fillStyle = color(g.globalAlpha < 0.5 ? "ink" : "card");
      g.globalAlpha = 1;
      const label = [s.fault.kind + " " + (s.targets || []).join(","), s.fault.kind].find((text) => g.measureText(text).width + 6 < w);
      if (label && h >= 10) g.fillText(label, x + 3, y + h / 2 + 0.5);
      this.shapes.push({ x, y, w, h, tip: s.fault.text + (s.fault.nothing ? "\nno effect: " + s.fault.nothing : ""), click: () => this.on.fault(s.index, s) });
    }
  }

  // An operation is drawn at its call, at a height that grows with the logarithm of its latency.
  drawOperations(g) {
    const level = (d) => Math.log(Math.max(d.latency, 1e4)), answered = this.run.dots.filter((d) => d.latency >= 0).map(level);
    const low = Math.min(...answered), range = Math.max(...answered) - low || 1;
    const shown = this.run.dots.filter((d) => d.at >= this.from && d.at <= this.to), size = shown.length > 400 ? 2 : 4;
    for (const d of shown) {
      const x = this.x(d.at), y = this.dotsTop + (d.latency < 0 ? 0 : 1 - (level(d) - low) / range) * (Timeline.dotsHeight - 4);
      g.globalAlpha = d.outcome === "ok" ? 0.55 : 1;
      g.fillStyle = color("s-" + d.outcome);
      g.fillRect(x - size / 2, y, size, size);
      const tip = `op ${d.id}: ${outcomeNames[d.outcome]}, ${d.latency < 0 ? "no response" : charts.millis(d.latency / 1e6)}`;
      this.shapes.push({ x: x - 3, y: y - 2, w: 6, h: 7, tip, click: () => this.on.operation(d.id) });
    }
    g.globalAlpha = 1;
  }

  drawViolations(g) {
    let free = -Infinity;
    g.fillStyle = color("violation");
    g.font = "bold " + g.font;
    for (const v of this.run.violations) {
      const at = this.x(v.at), label = "✕ " + v.check, w = g.measureText(label).width + 12, x = at + w > this.width ? at - w - 6 : at;
      g.fillRect(at - 1, 0, 2, this.bottom);
      if (x < free) continue;
      g.fillText(label, x + 9, 8);
      this.shapes.push({ x: x - 4, y: 0, w: w + 12, h: 16, tip: v.summary, click: () => this.on.violation(v) });
      free = x + w;
    }
  }

  // A click selects a shape, and a drag moves the playhead. A drag that ends near a violation snaps to it.
  listen() {
    const el = this.element, shapeAt = (e) => this.shapes.findLast((s) => e.offsetX >= s.x && e.offsetX <= s.x + s.w && e.offsetY >= s.y && e.offsetY <= s.y + s.h);
    let press = null;
    el.onpointerdown = (e) => { if (e.button === 0) { press = { x: e.offsetX }; el.setPointerCapture(e.pointerId); } };
    el.onpointermove = (e) => {
      const shape = !press && shapeAt(e);
      showTip(e, shape?.tip);
      el.style.cursor = shape ? "pointer" : "";
      if (press && (press.dragged ||= Math.abs(e.offsetX - press.x) > 3)) this.on.seek(this.timeAt(e.offsetX));
    };
    el.onpointerup = (e) => {
      if (!press) return;
      const shape = !press.dragged && shapeAt(e), near = this.run.violations.find((v) => Math.abs(this.x(v.at) - e.offsetX) < 5);
      press = null;
      if (shape) shape.click();
      else if (near) this.on.violation(near);
      else this.on.seek(this.timeAt(e.offsetX));
    };
    el.onpointercancel = () => { press = null; };
    el.onpointerleave = (e) => showTip(e, "");
    el.addEventListener("wheel", (e) => {
      if (e.ctrlKey) this.zoom(Math.exp(e.deltaY / 200), this.timeAt(e.offsetX));
      else if (Math.abs(e.deltaX) > Math.abs(e.deltaY)) this.show(this.from + (e.deltaX / this.width) * (this.to - this.from), this.to - this.from);
      else return;
      e.preventDefault();
    }, { passive: false });
  }
}
