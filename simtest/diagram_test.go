package simtest

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/sim/env"
	"simulacrum/simtest/run"
)

type diagramItem struct{ Class, Label, Tip string }

// pageData is the part of a report's data that describes violations.
type pageData struct {
	Marks   []struct{ At float64 }
	Diagram struct{ Ops, Steps, Messages, Faults, Marks []diagramItem }
}

// runWithReport runs a system with and without a report, and returns the report's data.
func runWithReport(t *testing.T, s *System, q run.Request, wantExit int) (data pageData) {
	t.Helper()
	plain := runSystem(t, s, q)
	q.Out = t.TempDir()
	if r := runSystem(t, s, q); r.Exit != wantExit || r.Trace != plain.Trace {
		t.Fatalf("exit %d and trace %s, want %d and %s: %s%s", r.Exit, r.Trace, wantExit, plain.Trace, r.Difference, r.Unwritten)
	}
	page, err := os.ReadFile(filepath.Join(q.Out, "index.html"))
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(regexp.MustCompile(`id="data">(.*)</script>`).FindSubmatch(page)[1], &data); err != nil {
		t.Fatal(err)
	}
	return data
}

func TestDiagramOfPassingRun(t *testing.T) {
	d := runWithReport(t, calmCounter(true), run.Request{Sample: true}, run.ExitOK).Diagram
	if len(d.Ops) != 1 || len(d.Messages) != 2 || len(d.Marks) != 0 {
		t.Fatalf("want one operation with a request and an answer, got %+v", d)
	}
	for i, want := range []string{"\nrequest ", "\nanswer to "} {
		if m := d.Messages[i]; m.Class != "critical" || !strings.Contains(m.Tip, want) {
			t.Errorf("message %d is %+v", i, m)
		}
	}
}

func TestDiagramOfLostWrite(t *testing.T) {
	plan := tempFile(t, "plan.txt", "at T+2s crash n1 for 100ms times=6 every=500ms\n")
	d := runWithReport(t, calmCounter(false), run.Request{Plan: plan}, run.ExitSafety).Diagram
	if len(d.Ops) < 2 || len(d.Messages) > 2*len(d.Ops) || len(d.Marks) == 0 || len(d.Faults) == 0 || d.Faults[0].Label != "crash" {
		t.Errorf("want the write, the crash, the read and no other messages, got %+v", d)
	}
}

// A violation without operations is shown by the causes of its event.
func TestDiagramOfPanic(t *testing.T) {
	s := calmCounter(true)
	s.Node = func(task env.Task, _ env.Env) error {
		task.Sleep(3 * time.Second)
		panic("broken")
	}
	data := runWithReport(t, s, run.Request{}, run.ExitSafety)
	if len(data.Diagram.Steps) == 0 || len(data.Marks) == 0 || data.Marks[0].At < 3 || data.Marks[0].At > 3.5 {
		t.Errorf("want the panic marked at 3 s, got %+v", data)
	}
}

// A message that is sent for the operation is shown even if it is no cause of the answer.
func TestDiagramShowsLostMessages(t *testing.T) {
	s := calmCounter(true)
	s.Node = func(_ env.Task, e env.Env) error {
		var calls *Calls
		calls = NewCalls(e, func(env.Task, string, []byte) ([]byte, error) {
			e.Go("replicate", func(task env.Task) { calls.Call(task, "nowhere", []byte("copy"), time.Second) })
			return make([]byte, 8), nil
		})
		return nil
	}
	s.Client = func(task env.Task, c *Client) error {
		op := c.Begin("n1", history.Action{F: history.Write, Key: "x", Arg: history.Int(1 + c.Rand("value").Int64N(1<<60))})
		_, err := NewCalls(c, nil).Call(task, "n1", nil, time.Second)
		c.OK(op)
		return err
	}
	d := runWithReport(t, s, run.Request{Until: time.Second, Sample: true}, run.ExitVacuous).Diagram
	if len(d.Messages) != 3 || d.Messages[0].Class != "lost" || d.Messages[0].Label != "copy" {
		t.Errorf("want a lost message besides the request and the answer, got %+v", d.Messages)
	}
}
