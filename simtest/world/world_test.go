package world

import (
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// beat is a message of a byte.
type beat struct{}

func (beat) Size() int              { return 1 }
func (beat) Encode(b []byte) []byte { return append(b, 1) }

type beats struct{ closed *int }

func (beats) Decode([]byte) (env.Message, error) { return beat{}, nil }
func (beats) Receive(env.Conn, env.Message)      {}
func (b beats) Closed(env.Conn, error)           { *b.closed++ }

// busy has each node write, sync and send all the time, so that every fault meets something.
func busy(t env.Task, e env.Env) error {
	e.Listen(func(env.Conn) env.Handler { return beats{new(int)} })
	closed := 0
	conns := map[string]env.Conn{}
	for {
		for _, to := range []string{"n1", "n2", "n3"} {
			if conns[to] == nil || closed > 0 {
				conns[to] = e.Dial(to, beats{&closed})
			}
			conns[to].Send(beat{})
		}
		closed = 0
		f, err := e.FS().Create("file", "")
		if err != nil {
			return err
		}
		if _, err := f.Write(make([]byte, 4096)); err != nil {
			return err
		}
		if err := f.Sync(); err != nil {
			return err
		}
		f.Close()
		if f, err = e.FS().Open("file"); err != nil {
			return err
		}
		if _, err := f.Read(make([]byte, 10)); err != nil {
			return err
		}
		f.Close()
		if err := t.Sleep(10 * time.Millisecond); err != nil {
			return err
		}
	}
}

// TestEachFaultBites claims that every kind of fault which any machine can have makes a difference here, and that all processes live when it is over.
func TestEachFaultBites(t *testing.T) {
	soak.Slow(t)
	topo := nemesis.Topology{}
	for i, zone := range []string{"a", "b", "c"} {
		topo.Nodes = append(topo.Nodes, nemesis.Place{Name: "n" + string(rune('1'+i)), Region: "here", Zone: zone})
	}
	topo.Clients = []nemesis.Place{{Name: "c1", Region: "here", Zone: "a"}}
	for _, k := range nemesis.Kinds() {
		if f := k.Family(); f == nemesis.Ranges || f == nemesis.Membership {
			continue
		}
		t.Run(k.String(), func(t *testing.T) {
			plan, err := nemesis.ParsePlan("at T+1s " + k.Example())
			if err != nil {
				t.Fatal(err)
			}
			s := sim.New(sim.Config{Seed: 1})
			defer s.Close()
			w := New(s, Config{Topology: topo, Node: busy, Client: func(env.Task, env.Env) error { return nil }})
			r := nemesis.Run(s.World(), w, plan, nemesis.Options{End: 8 * time.Second})
			w.Boot()
			s.RunUntil(sim.Time(12 * time.Second))
			for _, rep := range r.Reports() {
				if rep.Count == 0 {
					t.Error(rep)
				}
			}
			for _, n := range topo.All() {
				if !w.Alive(n.Name) {
					t.Errorf("%s is down: %s", n.Name, strings.Join(w.Deaths(), "; "))
				}
			}
			if len(s.Findings()) > 0 {
				t.Error(s.Findings()[0].String())
			}
		})
	}
}
