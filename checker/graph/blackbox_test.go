package graph_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
	"simulacrum/checker/verify"
	"simulacrum/internal/host/soak"
)

// shape is a workload in the manner of those that black-box checkers of registers are tried
// on: general transactions (PolySI, IsoVista), blind writes (Cobra's BlindW), or ones that
// read what they write (TPC-C, RUBiS and a microblog, in Cobra, PolySI and AWDIT).
type shape struct {
	name                string
	sessions, txns, ops int // txns and ops are those of one session, and one transaction
	keys                int
	reads               int  // percent
	zipf                bool // some keys are much hotter than others
	updates             bool // writes follow a read of the same key
}

var shapesOfOthers = []shape{
	{"general", 20, 100, 15, 10_000, 50, true, false},
	{"general-hot", 25, 80, 8, 200, 50, false, false},
	{"general-long", 10, 100, 30, 2_000, 70, true, false},
	{"blind-writes", 24, 200, 8, 5_000, 50, false, false},
	{"blind-writes-only", 24, 100, 8, 1_000, 10, false, false},
	{"updates", 24, 200, 8, 2_000, 60, true, true},
}

// run executes transactions of a shape one after another. With snapshots, each reads from a
// moment some transactions back, unless that would overwrite what others wrote since. The
// order in the history is that of the sessions: no time tells how they were interleaved.
func (s shape) run(seed uint64, snapshots bool) *history.History {
	r := rand.New(rand.NewPCG(seed, 1))
	zipf := rand.NewZipf(r, 1.1, 8, uint64(s.keys-1))
	type version struct{ at, value int64 }
	store := make([][]version, s.keys)
	read := func(k int, at int64) int64 {
		vs := store[k]
		for i := len(vs) - 1; i >= 0; i-- {
			if vs[i].at <= at {
				return vs[i].value
			}
		}
		return 0
	}
	done := make([][]history.Op, s.sessions)
	last := make([]int64, s.sessions) // when each session committed last
	next := int64(1)
	for at := int64(1); at <= int64(s.sessions*s.txns); at++ {
		c := r.IntN(s.sessions)
		for len(done[c]) == s.txns {
			c = (c + 1) % s.sessions
		}
		op := history.Op{Client: fmt.Sprint("s", c), Outcome: history.OK}
		seen := at
		if snapshots {
			seen = max(seen-r.Int64N(20), last[c])
		}
		last[c] = at
		mine := map[int]int64{}
		for len(op.Actions) < s.ops {
			k := r.IntN(s.keys)
			if s.zipf {
				k = int(zipf.Uint64())
			}
			key := fmt.Sprint("k", k)
			value, own := mine[k]
			if !own {
				value = read(k, seen)
			}
			found := history.Int(value)
			if value == 0 {
				found = history.NoKey()
			}
			write := r.IntN(100) >= s.reads
			if !write || s.updates {
				op.Actions = append(op.Actions, history.Action{F: history.Read, Key: key, Result: found})
			}
			if vs := store[k]; write && (len(vs) == 0 || vs[len(vs)-1].at <= seen) {
				op.Actions = append(op.Actions, history.Action{F: history.Write, Key: key, Arg: history.Int(next)})
				mine[k] = next
				next++
			}
		}
		for k, v := range mine {
			store[k] = append(store[k], version{at, v})
		}
		done[c] = append(done[c], op)
	}
	h := &history.History{}
	for _, ops := range done {
		for _, op := range ops {
			op.ID = len(h.Ops)
			op.Call, op.Return = int64(2*op.ID), int64(2*op.ID+1)
			h.Ops = append(h.Ops, op)
		}
	}
	return h
}

// Histories of others' shapes are decided, right or wrong. With -models 10000 they are of
// full size, some thousands of transactions.
func TestBlackBox(t *testing.T) {
	soak.Slow(t)
	for _, s := range shapesOfOthers {
		if *many < 10_000 {
			s.txns /= 4 // a tenth of a second each
		}
		for _, o := range []graph.Options{{NoRealTime: true, NoSessions: true}, {NoRealTime: true}, {NoRealTime: true, Isolation: graph.SnapshotIsolation}} {
			for _, snapshots := range []bool{false, true} {
				h := s.run(1, snapshots)
				r := graph.Registers(h, o)
				v := verify.Confirm(h, &r, o)
				t.Logf("%-18s snapshots=%-5v sessions=%-5v %-18s %-9s %s", s.name, snapshots, !o.NoSessions, o.Isolation, r.Verdict.Valid, r.Verdict.Summary)
				if v.Valid != checker.OK {
					t.Error(v)
				}
				// What read from snapshots may have a serial order all the same.
				if right := !snapshots || o.Isolation == graph.SnapshotIsolation; right && r.Verdict.Valid != checker.OK || r.Verdict.Valid == checker.Unknown {
					t.Errorf("%s, snapshots %v: %s", s.name, snapshots, r.Verdict.Summary)
				}
			}
		}
	}
}
