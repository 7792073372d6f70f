package checker

import (
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
)

// compare judges one history by all deciders and reports any disagreement that
// has no excuse.
func compare(t *testing.T, h *history.History, readsTimed bool) (sweep Valid) {
	t.Helper()
	any, ordered := bruteForce(h, false), bruteForce(h, true)
	fail := func(what string) {
		t.Helper()
		var b strings.Builder
		for i := range h.Ops {
			b.WriteString("  " + h.Ops[i].String() + "\n")
		}
		t.Fatalf("%s (brute force: any order %v, order of timestamps %v)\n%s%s", what, any, ordered, b.String(), Register(h, Options{}))
	}
	// Of so small a history Registers has Porcupine search each key, and repeats its
	// verdict: to ask Porcupine itself as well would be the same search again.
	r := Registers(h, Options{})
	p := verdictNamed(r.Verdicts, "porcupine")
	switch {
	case any && p.Valid == Violation, !any && p.Valid != Violation, p.Valid == Unknown:
		fail("porcupine says " + p.Valid.String())
	}
	s := Register(h, Options{})
	switch {
	case (s.Valid == OK || s.Valid == Vacuous) && !ordered:
		fail("the sweep passes what has no order")
	case s.Valid == Violation && ordered && !readsTimed:
		fail("the sweep fails what has an order")
	}
	if verdictNamed(r.Verdicts, "agreement").Valid == Violation {
		fail("agreement")
	}
	if w := Worst(r.Verdicts...); w == Unknown {
		fail("undecided together")
	}
	return s.Valid
}

// verdictNamed is the verdict of one check; the zero Verdict, which is unknown, when
// there is none.
func verdictNamed(vs []Verdict, check string) Verdict {
	for _, v := range vs {
		if v.Check == check {
			return v
		}
	}
	return Verdict{}
}

// collectRarely is for tests of very many small histories, of which nothing stays:
// the collector would begin anew after every few hundred of them, to find a heap as
// small as before.
func collectRarely(t *testing.T) {
	old := debug.SetGCPercent(1000)
	t.Cleanup(func() { debug.SetGCPercent(old) })
}

// Every history of up to three operations of each kind, in every overlap and
// every order of timestamps: the sweep, Porcupine and brute force agree. With
// three, the order of timestamps may stay fixed, because every assignment of
// kinds and intervals to it is tried.
func TestExhaustiveAgainstBruteForce(t *testing.T) {
	soak.Slow(t)
	collectRarely(t)
	ks := kinds()
	counts := map[Valid]int{}
	for n := 1; n <= 2; n++ {
		each(ks, n, func(pick []opKind) {
			for _, iv := range intervals(n) {
				for _, p := range permutations(n) {
					counts[compare(t, small(pick, iv, p), true)]++
					h := small(pick, iv, p)
					untime(h)
					counts[compare(t, h, false)]++
				}
			}
		})
	}
	ivs, picks := intervals(3), 0
	each(ks[:13], 3, func(pick []opKind) {
		if picks++; !soak.Sampled(picks, 29) {
			return
		}
		for _, iv := range ivs {
			if !speaksForAll(pick, iv) {
				continue
			}
			h := small(pick, iv, []int{0, 1, 2})
			untime(h)
			counts[compare(t, h, false)]++
		}
	})
	t.Logf("%d ok, %d violations, %d unknown", counts[OK]+counts[Vacuous], counts[Violation], counts[Unknown])
}

// speaksForAll picks one of the histories that differ only in which operation is
// called a, b and c. The timestamps 1, 2 and 3 go by those names, but only writes
// that were acknowledged keep theirs: as long as these follow each other in the same
// order, the operations are the same, at the same moments, and so are all answers to
// which of two timestamps is earlier. (Names of clients are printed, and decide
// nothing.) The one that speaks for all names the operations without a timestamp
// first, in the order of their calls.
func speaksForAll(pick []opKind, iv [][2]int64) bool {
	for i := 1; i < len(pick); i++ {
		if !pick[i].keepsTime() && (pick[i-1].keepsTime() || iv[i-1][0] > iv[i][0]) {
			return false
		}
	}
	return true
}

func each(ks []opKind, n int, fn func([]opKind)) {
	pick := make([]opKind, n)
	var walk func(i int)
	walk = func(i int) {
		if i == n {
			fn(pick)
			return
		}
		for _, k := range ks {
			pick[i] = k
			walk(i + 1)
		}
	}
	walk(0)
}

// Drawn histories of three to five operations. A third have reads without a
// timestamp.
func TestDrawnAgainstBruteForce(t *testing.T) {
	soak.Slow(t)
	collectRarely(t)
	ks := kinds()
	rounds := soak.Size(4_000, 60_000)
	counts := map[Valid]int{}
	r := rand.New(rand.NewPCG(1, 2))
	ivs := map[int][][][2]int64{3: intervals(3), 4: intervals(4)}
	for i := 0; i < rounds; i++ {
		n := 3 + r.IntN(2)
		pick := make([]opKind, n)
		for j := range pick {
			pick[j] = ks[r.IntN(len(ks))]
		}
		h := small(pick, ivs[n][r.IntN(len(ivs[n]))], r.Perm(n))
		if i%3 != 0 {
			untime(h)
		}
		counts[compare(t, h, i%3 == 0)]++
	}
	t.Logf("%d ok, %d violations, %d unknown", counts[OK]+counts[Vacuous], counts[Violation], counts[Unknown])
	if counts[OK] < rounds/100 || counts[Violation] < rounds/100 {
		t.Fatal("the draw is too one-sided to prove anything")
	}
}

// untime takes the timestamps off operations that only look. With them, the
// history claims more than real time says, and brute force does not know that.
func untime(h *history.History) {
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Outcome == history.Fail || !writes(op.Actions) {
			op.TS = history.Timestamp{}
		}
	}
}

func writes(actions []history.Action) bool {
	return slices.ContainsFunc(actions, func(a history.Action) bool { return a.F.Writes() })
}

// keepsTime tells whether an operation of this kind has a timestamp after untime;
// one of unknown outcome never had any.
func (k *opKind) keepsTime() bool { return k.outcome == history.OK && writes(k.actions) }
