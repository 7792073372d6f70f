// Traffic draws messages and cuts on a canvas between the machines of the cluster.
class Traffic {
  constructor(canvas, machines, onMessage) {
    Object.assign(this, { canvas, machines, dots: [], boxes: new Map() });
    const map = canvas.parentNode, dotAt = (e) => {
      const origin = canvas.getBoundingClientRect();
      return e.target.closest(".machine, .client, button") ? null : this.dots.find((d) => Math.hypot(d.x + origin.x - e.clientX, d.y + origin.y - e.clientY) < 8)?.message;
    };
    map.onpointermove = (e) => {
      const m = dotAt(e);
      showTip(e, m && `${m.from} → ${m.to}\n${m.text}`);
      map.style.cursor = m ? "pointer" : "";
    };
    map.onpointerleave = (e) => showTip(e, "");
    map.onclick = (e) => { if (dotAt(e)) onMessage(dotAt(e)); };
    new ResizeObserver(() => this.measure()).observe(map);
  }

  measure() {
    const origin = this.canvas.getBoundingClientRect();
    this.g = resizeCanvas(this.canvas);
    this.size = [origin.width, origin.height];
    for (const m of this.machines) {
      const box = $("node-" + m.name)?.getBoundingClientRect();
      if (box) this.boxes.set(m.name, { x: box.x - origin.x + box.width / 2, y: box.y - origin.y + box.height / 2, w: box.width / 2 + 4, h: box.height / 2 + 4, client: m.client });
    }
    if (this.scene) this.draw(this.scene);
  }

  // curve returns the point at each share of the way between two machines, from edge to edge. It
  // bends to the right, so that requests and responses do not overlap.
  curve(from, to) {
    const a = this.boxes.get(from), b = this.boxes.get(to);
    if (!a || !b || a === b) return null;
    const c = { x: (a.x + b.x) / 2 - (b.y - a.y) * 0.13, y: (a.y + b.y) / 2 + (b.x - a.x) * 0.13 };
    const [p, q] = [a, b].map((box) => {
      const share = Math.min(box.w / Math.abs(c.x - box.x), box.h / Math.abs(c.y - box.y), 1);
      return { x: box.x + (c.x - box.x) * share, y: box.y + (c.y - box.y) * share };
    });
    return (t) => ["x", "y"].map((k) => (1 - t) ** 2 * p[k] + 2 * t * (1 - t) * c[k] + t * t * q[k]);
  }

  stroke(curve, from, to, alpha, width) {
    const g = Object.assign(this.g, { globalAlpha: alpha, lineWidth: width }), steps = Math.ceil((to - from) * 12) || 1;
    g.beginPath();
    for (let i = 0; i <= steps; i++) g.lineTo(...curve(from + ((to - from) * i) / steps));
    g.stroke();
  }

  // draw shows a scene {at, event, afterglow, messages, cuts}. A delivered message leaves a trail for
  // the afterglow, since most are in flight for less than a frame. event is 0 during playback.
  draw(scene) {
    const { at, event, afterglow, messages, cuts } = (this.scene = scene), g = this.g, trails = new Set();
    if (!g) return;
    g.clearRect(0, 0, ...this.size);
    this.drawCuts(cuts);
    this.dots = [];
    for (const m of messages) {
      const curve = m.start <= at && m.end >= at - afterglow && (!event || m.sent <= event) && this.curve(m.from, m.to);
      if (!curve) continue;
      const current = event && (m.sent === event || m.received === event), reach = m.received ? 1 : 0.5, link = m.from + ">" + m.to;
      g.strokeStyle = g.fillStyle = color(!m.received ? "violation" : this.boxes.get(m.from).client || this.boxes.get(m.to).client ? "disk" : "s-ok");
      if (current) this.stroke(curve, 0, reach, 1, 2.5);
      if (m.end < at && !current) {
        if (!trails.has(link)) this.stroke(curve, 0, reach, 0.35 * (1 - (at - m.end) / afterglow), 1.2);
        trails.add(link);
        continue;
      }
      const share = reach * Math.min((at - m.start) / (m.end - m.start || 1), 1), [x, y] = curve(share);
      this.stroke(curve, Math.max(share - 0.1, 0), share, 0.45, 2);
      g.globalAlpha = 1;
      g.beginPath();
      g.arc(x, y, current ? 5 : 3.5, 0, 2 * Math.PI);
      g.fill();
      this.dots.push({ x, y, message: m });
    }
  }

  // A cut is a dashed line from each sender that ends in a cross. Clients are drawn only if they are
  // all of one side, and a large cut by a sample of its links.
  drawCuts(cuts) {
    const g = this.g, side = (names) => {
      const nodes = names.filter((name) => !this.boxes.get(name)?.client), all = nodes.length ? nodes : names;
      return all.filter((_, i) => i % Math.ceil(all.length / 12) === 0);
    };
    g.strokeStyle = g.fillStyle = color("violation");
    g.textAlign = "center";
    g.setLineDash([4, 4]);
    for (const curve of cuts.flatMap((cut) => side(cut.from).flatMap((from) => side(cut.to).map((to) => this.curve(from, to)))).filter(Boolean)) {
      this.stroke(curve, 0, 0.5, 0.5, 1);
      g.globalAlpha = 1;
      g.fillText("✕", ...curve(0.5));
    }
    g.setLineDash([]);
  }
}
