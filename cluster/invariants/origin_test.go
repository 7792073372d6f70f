package invariants_test

import (
	"strings"
	"testing"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/mvcc"
	"simulacrum/sim/env"
)

// Where one of three replicas begins to differ is found in the event in which it next applies
// something, by name and with what the key holds. Looking for it changes nothing of the run.
func TestOrigin(t *testing.T) {
	hash := func(trace bool) uint64 {
		c, w := watched(t)
		gateway := c.Nodes()[0].Server()
		gateway.Env().Go("writer", func(task env.Task) {
			for task.Sleep(100*time.Millisecond) == nil {
				_, _ = gateway.DB().Put(task, clientKey("k"), []byte("7"))
			}
		})
		if trace {
			w.Trace()
		}
		s := c.Sim()
		for end := s.Now().Add(time.Second); s.Now() < end && s.Step(); {
			if trace && w.Look() {
				t.Fatalf("replicas that are the same differ: %s", w.Origin().Text)
			}
		}
		was := s.Hash()
		if !trace {
			return was
		}
		e := c.Nodes()[1].Server().Engine()
		b := e.NewBatch()
		stray := mvcc.Writer{Reader: e, Batch: b}
		if err := stray.Put(append(c.Ranges()[1].StartKey.Clone(), 'z'), hlc.Timestamp{Wall: 1}, []byte("stray")); err != nil {
			t.Fatal(err)
		}
		e.Commit(b, false, nil)
		began := s.Events()
		for end := s.Now().Add(time.Second); s.Now() < end && s.Step() && !w.Look(); {
		}
		o := w.Origin()
		if o == nil {
			t.Fatal("no origin is found")
		}
		if o.Event <= began || o.Event > s.Events() || !strings.Contains(o.Text, `holds nothing at `) || !strings.Contains(o.Text, `"stray" at (n2,s2):1`) ||
			!strings.Contains(o.Text, "written by no command; they differ since (n2,s2):1 applied index") {
			t.Errorf("event %d after %d: %s", o.Event, began, o.Text)
		}
		return was
	}
	if a, b := hash(false), hash(true); a != b {
		t.Errorf("with somebody who looks the run is another one: %x and %x", a, b)
	}
}
