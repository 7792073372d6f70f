package report

import (
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

func lostWrite() *Report {
	return &Report{
		History: &history.History{Ops: []history.Op{
			{ID: 0, Client: "c1", Call: 1e9, Return: 2e9, Outcome: history.OK, Text: "write <b>"},
			{ID: 1, Client: "c2", Call: 5e9, Return: 6e9, Outcome: history.OK, Text: "read"},
		}},
		Faults: []Fault{{Kind: "crash", Spells: []Spell{
			{Targets: []string{"n1"}, Start: 3e9, End: 4e9, Effects: 1},
			{Targets: []string{"idle"}, Start: 3e9, End: 4e9},
			{Targets: []string{"later"}, Start: 7e9, End: 8e9, Effects: 1},
		}}},
		Verdicts: []checker.Verdict{{Check: "always", Valid: checker.Violation, Summary: "broken by 6f7431ba", Ops: []int{1, 0}, WrongOps: []int{1}}},
	}
}

func pageText(t *testing.T, r *Report) string {
	t.Helper()
	var text strings.Builder
	if err := r.HTML(&text); err != nil {
		t.Fatal(err)
	}
	return text.String()
}

func TestSketchHasTheFaultsBeforeTheViolation(t *testing.T) {
	r := lostWrite()
	s := r.Sketch(&r.Verdicts[0])
	var bars []string
	for _, b := range s.Bars {
		bars = append(bars, b.Class+" "+b.Text)
	}
	if got := strings.Join(bars, ", "); got != "ok T0: write <b>, fault crash n1, wrong T1: read" {
		t.Errorf("the bars are %s", got)
	}
	if text, err := s.HTML(); err != nil || !strings.Contains(string(text), "write &lt;b&gt;") {
		t.Errorf("%v\n%s", err, text)
	}
	s.Cycle = "<svg><script>1</script></svg>"
	if _, err := s.HTML(); err == nil {
		t.Error("a stored picture can contain a script")
	}
}

func TestRaceLeadsTheReport(t *testing.T) {
	r := lostWrite()
	r.Diagram = &Diagram{Messages: []Message{{From: "n1", To: "n2", Text: "MsgApp"}}}
	r.Race = &Sketch{Caption: "write skew", Race: []Statement{{Client: "c1", Text: "SELECT 1"}, {Client: "c2", Text: "SELECT 2"}}}
	text := pageText(t, r)
	lead, _, _ := strings.Cut(text, "6f7431ba")
	if !strings.Contains(lead, "Client c2") || !strings.Contains(lead, "SELECT 2") || strings.Contains(text, "MsgApp") {
		t.Error("the page does not begin with the clients' statements, or draws the database's messages")
	}
}

func TestHistoryWithoutTimesHasNoRates(t *testing.T) {
	r := lostWrite()
	for _, untimed := range []bool{false, true} {
		r.History.Untimed = untimed
		text := pageText(t, r)
		for _, part := range []string{"<dt>Longest wait", "Operations per second", ">p99</th>"} {
			if strings.Contains(text, part) == untimed {
				t.Errorf("untimed is %t, and so is the presence of %q", untimed, part)
			}
		}
	}
}
