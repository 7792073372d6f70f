package lease

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
)

// parse reads operations on lease 1: call and return in milliseconds, outcome, and then "w TTL", "del", "add KEY" or "r KEY...".
// "none" at the end is the answer that there is no such lease.
func parse(t *testing.T, text string) *history.History {
	h := &history.History{}
	for _, line := range strings.Split(text, ";") {
		line, none := strings.CutSuffix(line, "none")
		f := strings.Fields(line)
		var n []int64
		for _, word := range slices.Concat(f[:2], f[4:]) {
			v, err := strconv.ParseInt(word, 10, 64)
			if err != nil {
				t.Fatal(err)
			}
			n = append(n, v)
		}
		op, a := history.Op{ID: len(h.Ops), Client: "c", Call: n[0] * 1e6, Return: n[1] * 1e6}, history.Action{Key: "x", Arg: history.Int(1)}
		op.Outcome, _ = history.ParseOutcome(f[2])
		switch a.F, _ = history.ParseF(f[3]); {
		case a.F == history.Read:
			a.Arg, a.Result = history.Value{}, history.List(n[2:]...)
		case a.F == history.Add:
			a.Arg = history.List(1, n[2])
		case len(n) > 2:
			a.Result = history.Int(n[2])
		}
		if none {
			a.Result = history.NoKey()
		}
		op.Actions = []history.Action{a}
		h.Ops = append(h.Ops, op)
	}
	return h
}

var defaults = Options{Drift: DefaultDrift, Grace: DefaultGrace}

// objections are the checks that object, each with its summary.
func objections(t *testing.T, h *history.History) string {
	vs, err := Check(h, defaults)
	if err != nil {
		return "error: " + err.Error()
	}
	var all []string
	for _, v := range vs {
		if v.Valid == checker.Violation {
			if all = append(all, v.Check+": "+v.Summary); len(v.Ops) == 0 {
				t.Errorf("%s names no operation", v.Check)
			}
		}
	}
	return strings.Join(all, "\n")
}

func TestCases(t *testing.T) {
	const held = "0 10 ok w 1100; 20 30 ok add 7; 40 50 ok add 8;"
	for _, c := range []struct{ history, says string }{
		{held + "60 70 ok r 7 8; 990 1000 ok r", ""}, // a clock that is a tenth fast
		{held + "60 70 ok r 7 8; 990 999 ok r", "lease-ttl: Lease 1 ended at most 999ms after a renewal for 1.1s began"},
		{held + "900 950 ok w 1100; 1800 1899 ok r", "lease-ttl"},
		{held + "900 950 ok w 1100; 1800 1900 ok r", ""}, // the TTL counts from the call
		{held + "900 950 info w 1100; 1200 1300 ok r", ""},
		{held + "100 110 ok w none", "lease-ttl"},
		{held + "100 110 ok add 9 none", "lease-ttl"},
		{"0 20 ok w 1100; 10 15 ok w none; 10 15 ok add 7 none", ""}, // not granted yet
		{held + "100 110 info del; 120 130 ok r", ""},
		{held + "100 110 fail del; 120 130 ok r", "lease-ttl"},
		{held + "120 130 ok r; 140 150 info del", "lease-ttl"},
		{held + "100 110 info del; 120 130 ok r; 140 150 info del", ""},

		{held + "2000 2010 ok r 7", "lease-keys: A read found key 7 of lease 1, but not its key 8"},
		{held + "45 60 ok r 7", ""}, // 8 is being attached
		{held + "60 70 info add 9; 80 90 ok r 7 8", ""},
		{held + "60 70 info add 9; 80 90 ok r 7 8 9; 100 110 ok r 7 8", "but not its key 9"},
		{held + "100 110 ok del; 120 130 ok r 7 8", "lease-keys: Lease 1 has a key after it has ended"},
		{held + "100 125 ok del; 120 130 ok r 7 8", ""},
		{held + "100 110 ok del; 120 130 ok add 9", "has a key after it has ended"},
		{held + "2000 2010 ok r; 2020 2030 ok r 7 8", "has a key after it has ended"},
		{held + "2000 2030 ok r; 2020 2030 ok r 7 8", ""},
		{held + "2000 2050 ok r; 2010 2020 ok r; 2030 2040 ok r 7 8", "has a key after it has ended"},
		{held + "60 70 ok r 7 8 9", "lease-keys: A read found key 9, which no client attached"},
		{held + "60 70 fail add 9; 80 90 ok r 7 8 9", "whose attachment failed"},
		{held + "60 70 ok r 7 8 9; 80 90 info add 9", "had not begun"},
		{"0 10 ok add 7 none; 20 30 ok r 7", "whose attachment failed"},
		{held + "60 70 ok r 7 8 8", "lease-keys: A read found key 8 twice"},
		{held + "15 60 ok r 8", "lease-keys: A read found key 8 of lease 1, but not its earlier key 7"},
		{"0 50 ok add 7; 0 50 ok add 8; 10 20 ok r 7; 10 20 ok r 8", "lease-keys: Two reads disagree"},
		{held + "90 200 ok r 7 8 9; 100 110 ok del; 120 130 info add 9", "has a key after it has ended"},

		{held + "100 110 ok del; 120 130 ok w 1100", "lease-renewal: Lease 1 was renewed after it had ended"},
		{held + "2000 2010 ok r; 2020 2030 ok w 1100", "lease-renewal: Lease 1 was renewed after it had ended"},
		{held + "100 125 ok del; 120 130 ok w 1100", ""},
		{held + "2000 2010 ok w none; 2020 2030 ok r 7 8", "lease-renewal: A renewal failed because lease 1 did not exist"},
		{held + "100 110 ok w none; 120 130 ok r 7 8; 140 150 ok r", "lease-ttl: Lease 1 ended at most 150ms"}, // not by the wrong answer
		{held + "2000 2010 ok w none; 2020 2030 ok w 1100", "lease-renewal: Lease 1 was renewed after a renewal had reported"},

		{held + "6110 6120 ok r 7 8", ""},
		{held + "6111 6120 ok r 7 8", "lease-expiry: Lease 1 still has a key 6.101s after its last renewal for 1.1s"},
		{held + "500 600 info w; 6700 6710 ok r 7 8", ""},
		{held + "5000 5010 ok w none; 6700 6710 ok r 7 8", "still has a key"},
		{held + "500 600 fail w; 6700 6710 ok r 7 8", "lease-expiry"},
		{held + "7000 7010 ok r 7 8; 9000 9010 ok r", ""}, // a new leader may have renewed it

		{held + "60 70 ok add 7", "each key must be attached only once"},
		{"0 10 ok w", "the result of w is the time to live"},
		{"0 10 ok inc", "an action is w or del"},
	} {
		// A case that names a check names the first that objects.
		if got := objections(t, parse(t, c.history)); !strings.Contains(got, c.says) || c.says == "" && got != "" || strings.HasPrefix(c.says, "lease-") && !strings.HasPrefix(got, c.says) {
			t.Errorf("%s\ngives %q, not %q", c.history, got, c.says)
		}
	}
}

// store is a model of a store with leases, which has the fault that is named. Its clock is as fast as allowed.
type store struct {
	*rand.Rand
	fault  string
	now    time.Duration
	leases []*granted
	keys   int64
	ops    []history.Op
}

type granted struct {
	expires time.Duration
	ended   bool
	keys    []int64
}

const modelTTL = 2200 * time.Millisecond

func (s *store) strikes(fault string) bool { return s.fault == fault && s.IntN(4) == 0 }

// record notes an action that happened now, between a call and a return. Some answers are lost.
func (s *store) record(a history.Action) {
	op := history.Op{ID: len(s.ops), Client: "c", Call: int64(s.now) - s.Int64N(2e8), Return: int64(s.now) + s.Int64N(2e8), Outcome: history.OK}
	if s.IntN(10) == 0 {
		op.Outcome, a.Result = history.Info, history.Value{}
	}
	op.Actions = []history.Action{a}
	s.ops = append(s.ops, op)
}

func (s *store) end(l *granted) {
	switch l.ended = true; {
	case len(l.keys) > 1 && s.strikes("leaves a key"):
		l.keys = l.keys[:1]
	default:
		l.keys = nil
	}
}

func (s *store) step() {
	for _, l := range s.leases {
		if !l.ended && l.expires <= s.now && s.fault != "never expires" {
			s.end(l)
		}
	}
	if len(s.leases) == 0 || s.IntN(15) == 0 {
		s.leases = append(s.leases, &granted{expires: s.now + modelTTL*10/11})
		s.record(history.Action{F: history.Write, Arg: history.Int(int64(len(s.leases) - 1)), Result: history.Int(modelTTL.Milliseconds())})
		return
	}
	id := len(s.leases) - 1 - s.IntN(min(3, len(s.leases)))
	l, a := s.leases[id], history.Action{Arg: history.Int(int64(id)), Result: history.NoKey()}
	switch n := s.IntN(20); {
	case n < 4:
		if a.F = history.Write; !l.ended || s.strikes("renews what has ended") {
			if a.Result = history.Int(modelTTL.Milliseconds()); !s.strikes("forgets renewals") {
				l.expires = s.now + modelTTL*10/11
			}
		}
	case n < 9:
		s.keys++
		if a.F, a.Arg = history.Add, history.List(int64(id), s.keys); !l.ended || s.strikes("attaches to what has ended") {
			l.keys, a.Result = append(l.keys, s.keys), history.Value{}
		}
	case n < 10:
		if a.F = history.Delete; !s.strikes("forgets revocations") {
			s.end(l)
		}
	default:
		var all []int64
		for _, l := range s.leases {
			all = append(all, l.keys...)
		}
		a = history.Action{F: history.Read, Result: history.List(all...)}
	}
	s.record(a)
}

func simulate(seed uint64, fault string) *history.History {
	s := &store{Rand: rand.New(rand.NewPCG(seed, 0)), fault: fault, now: time.Second}
	for ; s.now < 3*time.Minute; s.now += 100 * time.Millisecond {
		s.step()
	}
	return &history.History{Ops: s.ops}
}

// A sound store passes, and each planted fault is found by the check that is for it.
func TestPlantedFaults(t *testing.T) {
	soak.Slow(t)
	for seed := range uint64(10) {
		if vs, err := Check(simulate(seed, ""), defaults); err != nil || checker.Worst(vs...) != checker.OK {
			t.Errorf("seed %d without a fault: %v %v", seed, vs, err)
		}
		for _, c := range [][2]string{{"leaves a key", "lease-keys"}, {"attaches to what has ended", "lease-keys"}, {"forgets revocations", "lease-keys"},
			{"forgets renewals", "lease-ttl"}, {"renews what has ended", "lease-renewal"}, {"never expires", "lease-expiry"}} {
			if got := objections(t, simulate(seed, c[0])); !strings.Contains(got, c[1]) {
				t.Errorf("seed %d of a store that %s: %q", seed, c[0], got)
			}
		}
	}
}

func TestNothingToJudge(t *testing.T) {
	if vs, err := Check(parse(t, "0 10 ok w 1100; 20 30 ok r"), defaults); err != nil || checker.Worst(vs...) != checker.Vacuous {
		t.Error(vs, err)
	}
}

func TestStoreWithoutKeysIsVacuous(t *testing.T) {
	for read, want := range map[string]checker.Valid{"": checker.Vacuous, "40 50 ok r 7;": checker.OK} {
		vs, err := Check(parse(t, "0 10 ok w 1100; 20 30 ok add 7;"+read+"9000 9010 ok r"), defaults)
		if err != nil || checker.Worst(vs...) != want {
			t.Errorf("%q: got %v %v, want %v", read, vs, err, want)
		}
	}
}
