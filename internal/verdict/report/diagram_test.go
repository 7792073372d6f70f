package report

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/tools/browser"
)

const markup = `</script><img src=x>`

// explained returns the report of a stale read during a partition, with an explanation and a diagram.
func explained() *Report {
	rec := history.NewRecorder()
	rec.Complete(rec.Invoke("c1", "n1", 1e9, history.Action{F: history.Write, Key: markup, Arg: history.Int(1)}), 1.1e9, history.OK, "", history.Timestamp{})
	rec.Complete(rec.Invoke("c2", "n2", 5e9, history.Action{F: history.Read, Key: markup}), 5.1e9, history.OK, "", history.Timestamp{})
	step := func(number uint64, at int64, machine string, op int) Step {
		return Step{Event{Number: number, At: at, Machine: machine, Text: markup}, number - 1, op}
	}
	return &Report{
		History: rec.History(), Clients: []string{"c1", "c2", "c3"}, Topology: []Node{{Name: "n1", Region: "east"}, {Name: "n2", Region: "west"}},
		Faults: []Fault{
			{Line: "at T+0.5s partition isolate region:west for 3s", Family: "network", Effects: 1, Spells: []Spell{{Targets: []string{"west"}, Start: 0.5e9, End: 3.5e9}}},
			{Line: "at T+6s crash n1 for 1s", Family: "process", Effects: 1, Spells: []Spell{{Targets: []string{"n1"}, Start: 6e9, End: 7e9}}},
		},
		Verdicts: []checker.Verdict{
			{Check: "fine", Valid: checker.OK},
			{Check: "tpmc", Valid: checker.OK, Unjudged: true, Headline: &checker.Measurement{Name: "tpmC", Value: "1234"}},
			{Check: "register", Valid: checker.Violation, Figures: []checker.Figure{{Name: "register", Caption: "a stale read", Ops: []int{0, 1}}}},
			{Check: "panics", Valid: checker.Violation, Event: 11, Details: []string{"index out of range"}},
		},
		Diagram: &Diagram{
			Ops:   []DiagramOp{{0, "c1"}, {1, "c2"}},
			Steps: []Step{step(10, 1e9, "c1", 0), step(11, 1.05e9, "n1", 0), step(12, 1.1e9, "c1", 0), step(50, 5e9, "c2", 1), step(51, 5.1e9, "c2", 1)},
			Messages: []Message{
				{From: "c1", To: "n1", Sent: 1e9, Received: 1.05e9, Delivery: 11, Text: markup, Critical: true},
				{From: "n1", To: "n2", Sent: 1.05e9, Received: history.Never, Text: "append"},
				{From: "n1", To: "c1", Sent: 1.05e9, Received: 1.1e9, Delivery: 12, Text: "done", Critical: true},
			},
		},
		Explanation: &Explanation{
			Blocks: []TextBlock{{Title: "Smallest run", Text: "One fault remains.\n\n" + markup, Code: markup}},
			Faults: []ExplainedFault{{Line: "partition", Needed: true}, {Line: "crash"}, {Line: "pause", Untested: true}},
			Curve: &FailureCurve{
				Points: []CurvePoint{{At: 4e9, Failed: 8, Total: 8}, {At: 0, Total: 8}, {At: 1e9, Failed: 1, Total: 8}, {At: 1.1e9, Failed: 8, Total: 8}, {At: 2e9}},
				From:   1e9, To: 1.1e9, Events: []Event{{Number: 11, At: 1.05e9, Machine: "n1", Text: markup}},
			},
		},
	}
}

func testExplainedPage(ctx context.Context, t *testing.T) {
	dir := t.TempDir()
	if err := explained().Write(dir); err != nil {
		t.Fatal(err)
	}
	checkConsole := browser.WatchConsole(ctx, t)
	if err := chromedp.Do(ctx, chromedp.Navigate("file://"+filepath.Join(dir, "index.html"))); err != nil {
		t.Fatal(err)
	}
	browser.Eval[bool](ctx, t, `window.all = (query, f) => [...document.querySelectorAll(query)].map(f).join(" ");
		window.fire = (target, type, share) => {
			const box = document.getElementById("diagram").getBoundingClientRect();
			target.dispatchEvent(new MouseEvent(type, { bubbles: true, clientX: box.left + box.width * share, clientY: box.top + 50 }));
		};
		window.svg = document.getElementById("diagram");
		window.click = (id) => (document.getElementById(id).click(), svg.dataset.view);
		true`)
	for _, test := range []struct{ what, expression, want string }{
		{"order", `all("main > section", (s) => s.id).split(" ", 5).join(" ")`, "explanation examples space-time charts checks"},
		{"visible checks", `all(".check[id^=check-]", (c) => c.checkVisibility() ? c.id : "-")`, "check-register check-panics -"},
		{"details without an example", `all("#details-panics p", (p) => p.textContent)`, "index out of range"},
		{"headline", `all("#figures div:first-child :is(dt, b)", (e) => e.textContent)`, "tpmC 1234"},
		{"marks", `data.marks.map((m) => m.label + "@" + m.at).join(" ")`, "register@5.1 panics@1.05"},
		{"needed faults", `all("#needed-faults td:first-child", (e) => e.textContent)`, "yes no not tested"},
		{"curve", `all(".curve .share", (e) => e.textContent)`, "0/8 1/8 8/8 8/8"},
		{"decisive window", `all(".curve .window", (e) => e.getAttribute("x") + "+" + e.getAttribute("width"))`, "406.7+316.7"},
		{"lanes", `all("#diagram .lane", (e) => e.firstChild.textContent)`, "c1 c2 n1 n2"},
		{"arrows", `all("#diagram .message", (e) => e.classList[1])`, "lost critical critical"},
		{"faults in the window", `all("#diagram .fault", (e) => e.classList[1])`, "fam-network"},
		{"hover", `fire(svg.querySelector(".critical .hit"), "mousemove", 0.3), all("#diagram-tip:not([hidden])", (e) => e.textContent.split("\n")[1])`, markup},
		{"zoom in", `click("diagram-in")`, "0.250 0.750"},
		{"pan", `click("diagram-later")`, "0.500 1.000"},
		{"double-click", `fire(svg, "dblclick", 0.5), svg.dataset.view`, "0.000 1.000"},
		{"drag", `fire(svg, "mousedown", 0.8), fire(svg, "mousemove", 0.99), fire(svg, "mouseup", 0.99), all("#diagram .name", (e) => e.textContent)`, "T1"},
		{"images", `String(document.images.length)`, "0"},
		{"overflow", `String(document.documentElement.scrollWidth > innerWidth)`, "false"},
	} {
		if got := browser.Eval[string](ctx, t, test.expression); got != test.want {
			t.Errorf("%s: got %q, want %q", test.what, got, test.want)
		}
	}
	if shots := os.Getenv("REPORT_SHOTS"); shots != "" {
		keepShots(ctx, t, filepath.Join(shots, "explained"))
	}
	checkConsole()
}

func TestDiagramIsBounded(t *testing.T) {
	soak.Slow(t)
	r, long := explained(), strings.Repeat("x", 5000)
	for i := range 5000 {
		r.Diagram.Steps = append(r.Diagram.Steps, Step{Event: Event{Number: uint64(100 + i), At: 6e9, Machine: "n1", Text: long}})
		r.Diagram.Messages = append(r.Diagram.Messages, Message{From: "n1", To: "n2", Sent: 6e9, Received: 7e9, Text: long})
	}
	d := r.diagram()
	encoded, err := json.Marshal(d)
	if err != nil || len(encoded) > 1<<20+1<<17 {
		t.Errorf("the diagram has %d bytes (%v)", len(encoded), err)
	}
	if critical := bytes.Count(encoded, []byte(`"critical"`)); critical != 2 || d.Omitted != 10_008-maxDiagramSteps-maxDiagramMessages {
		t.Errorf("%d critical messages remain, and %d items are omitted", critical, d.Omitted)
	}
}

func TestDiagramLabels(t *testing.T) {
	for _, test := range [][2]string{
		{messageLabel(`request 17: session 11 of 1h0m0s/f1c0 step 4: batch Put("k: 1", "[14]")`), "batch Put"},
		{messageLabel("answer to 17: Put done at 1767225608.1,0"), "Put done"},
		{messageLabel("raft r9 3->1 MsgAppResp term 6 index 17/0"), "raft r9 3->1 MsgAppResp"},
		{messageLabel(`"PUT /k HTTP/1.1\r\nHost: n1"`), "PUT /k HTTP/1.1"},
		{messageLabel(strings.Repeat("é", 50)), strings.Repeat("é", 12) + "…"},
		{faultKind("at T+3s crash n2 for 4s"), "crash"},
		{faultKind(fmt.Sprintf("at probe %q n3 #1 pause for 4s", "log written")), "pause"},
	} {
		if test[0] != test[1] {
			t.Errorf("got %q, want %q", test[0], test[1])
		}
	}
}

func TestDiagramListsBackgroundFaults(t *testing.T) {
	r := explained()
	r.Faults = append(r.Faults, Fault{Line: "buggify all", Kind: "buggify", Spells: []Spell{{Targets: []string{"n1", "n2"}, End: 9e9}}})
	if d := r.diagram(); len(d.Faults) != 1 || len(d.Background) != 1 {
		t.Errorf("drawn: %+v; listed: %q", d.Faults, d.Background)
	}
	if bands := r.series().Bands; len(bands) != 2 {
		t.Errorf("the charts shade %v", bands)
	}
}
