package plant

import (
	"slices"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// plantedIn returns the histories with which a check that accepts everything is tested.
func plantedIn(h *history.History, o Options, a Anomaly, scope Scope) (all []*history.History) {
	judge := func(planted *history.History, _ string) []checker.Verdict {
		all = append(all, planted)
		return failIf(false)
	}
	NewIndex(h, o).Verify(Check{Anomalies: []Anomaly{a}, Scope: scope, Judge: judge}, failIf(false)...)
	return all
}

func startsAt(n int64) func(string) history.Value {
	return func(string) history.Value { return history.Int(n) }
}

// An anomaly is planted only where the clients could have observed it. Each case lists the operations
// that change, with "|" between places. It lists none if the history has no place.
func TestPlacesOfAnomalies(t *testing.T) {
	const transfer, audit = "inc x -1, inc y 1", "r x = 4, r y = 6"
	inFamily := MissingEarlierKey(func(key string) (string, int, bool) { return key[:1], int(key[len(key)-1]), len(key) == 2 })
	for _, c := range []struct {
		anomaly       Anomaly
		options       Options
		history, want string
	}{
		// A loss changes the reads that reflect the write, and no others.
		{LostWrite(), Options{}, "w x 1; w x 2; r x = 2", "r x = 1"},
		{LostWrite(), Options{Initial: startsAt(7)}, "w x 1; r x = 1", "r x = 7"},
		{LostWrite(), Options{Stored: true}, "10-28 @1: w x 1; b @2: w x 2; @3: r x = 2", "r x = 1"},
		{LostWrite(), Options{}, "w x 1; r x = 1; cas x 1 → 2", "r x = nil; cas x nil → 2"},
		{LostWrite(), Options{}, "w y 1; scan = {x:8 y:1 z:9}", "scan = {x:8 z:9}"},
		{LostWrite(), Options{}, "w y 1; w y 2; scan = {x:8 y:2 z:9}", "scan = {x:8 y:1 z:9}"},
		{LostWrite(), Options{}, "add x 1, r x = [1]; add x 2; r x = [1 2]", "r x = [2]"},
		{LostWrite(), Options{}, "append x 1; append x 2; deq x = 1; deq x = 2", "deq x = nil"},
		{LostWrite(), Options{}, "r x = 0; inc x 2; r x = 2; inc x 1 = 3", "r x = 0; inc x 1 = 1"},
		{LostWrite(), Options{}, "r x = nil; w x 1", ""},

		// A read tests a write if it returned one, or could have.
		{UnwrittenValue(), Options{}, "r x = nil; w x 1; r x = nil; r y = nil", "r x = U"},
		{UnwrittenValue(), Options{}, "r x = nil, w x 1, r x = 1", "r x = nil, w x 1, r x = U"},
		{UnwrittenValue(), Options{}, "w x 1; r x = nil; w x 2", "r x = U"},
		{UnwrittenValue(), Options{}, "info: w x 1; r x = nil", ""},
		{UnwrittenValue(), Options{}, "w x 1; r x; info: r x = 1; fail: cas x 2 → 3 = 1", ""},
		{UnwrittenValue(), Options{}, "w x 1; refused: cas x 2 → 3 = 1; r x = 1", "r x = U | fail: cas x 2 → 3 = U"},
		{UnwrittenValue(), Options{}, "w x 1; scan = {x:1}", "scan = {x:U}"},
		{UnwrittenValue(), Options{Initial: startsAt(7)}, "r x = 7; r y = 8", "r y = U"},
		{UnwrittenValue(), Options{}, "r x = {a:nil}; r y = {a:1}", "r y = U"},

		// The failed write is of the same kind as the other writes of its key.
		{AbortedRead(), Options{}, "del x; r x = nil", "r x = U; fail: w x U"},
		{AbortedRead(), Options{}, "r x = [1]", "r x = [1 U]; fail: w x [1 U]"},
		{AbortedRead(), Options{}, "add x 1; r x = nil", "r x = [U]; fail: add x U"},
		{AbortedRead(), Options{Write: history.Append}, "r x = [1]", "r x = [1 U]; fail: append x U"},
		{AbortedRead(), Options{}, "append x 1; deq x = 1", "deq x = U; fail: append x U"},

		{WrongRefusal(), Options{}, "refused: cas x 5 → 6; w x 1; refused: cas x 7 → 8", "fail: cas x 1 → 8"},
		{WrongRefusal(), Options{}, "w x 1; fail: cas x 7 → 8", ""},
		{WrongRefusal(), Options{FailuresObserve: true}, "w x 1; fail: cas x 7 → 8", "fail: cas x 1 → 8"},

		{Duplicate(), Options{}, "r x = []; r x = [1 2]; scan = {x:1 y:[2]}", "r x = [1 1 2] | scan = {x:1 y:[2] y:[2]}"},
		{RepeatedResult(), Options{}, "r x = 1; r y = 3; r x = 2", "r x = 1"},
		{RefusedWrite(), Options{}, "info: w x 1; w x 2; r x = 2", "fail: w x 2"},
		{RepeatedWrite(), Options{}, "w x 1; info: w x 2; w x 3", "w x 1"},
		{RepeatedWrite(), Options{}, "w x 1; fail: w x 2", ""},
		{SecondInsert(), Options{}, "r x = nil, w x 1; r x = 1", "r x = nil, w x 1"},

		// A wrong total needs a read of all accounts after money has moved.
		{WrongTotal(true), Options{}, transfer + "; r x = 4; " + audit, "r x = 5, r y = 6"},
		{WrongTotal(true), Options{}, "w x 0; r x = 0", "r x = 1"},
		{WrongTotal(true), Options{}, "r x = 5, r y = 5; " + audit, "r x = 5, r y = 6"},
		{WrongTotal(true), Options{}, audit + "; " + transfer, ""},
		{WrongTotal(true), Options{}, "info: " + transfer + "; " + audit, ""},
		{WrongTotal(true), Options{}, "r x = 4, inc x -1, inc x 1; " + audit, ""},
		{WrongTotal(false), Options{}, transfer + "; " + audit, ""},
		{WrongTotal(false), Options{}, audit + "; " + transfer + "; r x = 3, r y = 7", "r x = 4, r y = 7"},

		// A long fork needs a cycle of transactions and written keys.
		{LongFork(), Options{}, "w x 1, w y 2; r x = nil, r y = nil; r x = 1, r y = 2", "r x = 1, r y = nil; r x = nil, r y = 2"},
		{LongFork(), Options{}, "r x = 1, r y = nil; r x = nil, r y = nil; r y = 2", "r x = nil, r y = U"},
		{LongFork(), Options{}, "r u = 9; r z = 3, r x = 1, r y = 2; r x = 1, r y = 2", "r z = 3, r x = nil, r y = 2; r x = 1, r y = nil"},
		{LongFork(), Options{}, "r x = 1, r y = 2; r y = 2, r z = 3", ""},
		{LongFork(), Options{}, "r x = 1, r y = nil; r x = 1, r y = nil", ""},
		{LongFork(), Options{}, "r x = 1, r x = 1; w y 2, r x = 1, r y = 2; r x = 1, r y = 2", ""},

		{inFamily, Options{}, "w f0 1; w f1 2; r f0 = 1, r f1 = nil", "r f0 = nil, r f1 = 2"},
		{inFamily, Options{}, "w f0 1; w f1 2; r f2 = nil, r f1 = 2, r f0 = 1", "r f2 = nil, r f1 = 2, r f0 = nil"},
		{inFamily, Options{}, "w f0 1; w g1 2; r g1 = 2, r f0 = 1", ""},
		{MissingEarlierSubkey(), Options{}, "w x 1; r x = {b:1}; r x = {b:1 a:1}", "r x = {b:U a:nil}"},
		{MissingEarlierElement(), Options{}, "add y 1; r z = []; add x 1; add x 2; r x = [1 2]", "r x = [2]"},
		{MissingEarlierElement(), Options{}, "add x 1; r x = [1]; add x 2", ""},
		{MissingEarlierElement(), Options{}, "add x 1; b 12-25: add x 2; r x = [1 2]", ""},

		// These two replace the history by the operations of the anomaly.
		{Overtaking(), Options{}, "append x 7; append x 8; deq x = 7", "append x 1; append x 2; deq x = 2"},
		{Overtaking(), Options{}, "append x 7; deq x = 7; append x 8; deq x = 8", ""},
		{Overtaking(), Options{}, "append x 7; append x 7; deq x = 7", ""},
		{SecondHolder(), Options{}, "cas x nil → 7; b refused: cas x nil → 7", "cas x nil → 1; cas x nil → 1"},
		{SecondHolder(), Options{}, "b refused: cas x nil → 7; cas x nil → 7", ""},
		{SecondHolder(), Options{}, "cas x nil → 7; cas x 7 → nil; cas x nil → 7; b: cas y nil → 7", ""},
	} {
		h := parse(c.history)
		var places []string
		for _, planted := range plantedIn(h, c.options, c.anomaly, Whole) {
			isUnchanged := func(op history.Op) bool { return op.ID < len(h.Ops) && format(op) == format(h.Ops[op.ID]) }
			places = append(places, format(slices.DeleteFunc(planted.Ops, isUnchanged)...))
		}
		if got := strings.Join(places, " | "); got != c.want || c.want == "" && places != nil {
			t.Errorf("%s in %q: got %q, want %q", c.anomaly.name, c.history, places, c.want)
		}
	}
}

// A rival that got no answer holds the lock from its call on, and the others keep their times.
func TestSecondHolderKeepsTimes(t *testing.T) {
	ops := plantedIn(parse("cas x nil → 1; b info 20-never: cas x nil → 1"), Options{}, SecondHolder(), Whole)[0].Ops
	if ops[0].Return != 15 || ops[1].Return != 20 {
		t.Error(ops)
	}
}

// A trial gets only the operations within its scope, and only their actions on one key.
func TestExcerptsOfScopes(t *testing.T) {
	const set = "add x 1; r x = [1]; add x 2; r x = [1 2]; add x 3"
	for _, c := range []struct {
		scope         Scope
		history, want string
	}{
		{KeyPrefix, set, "add x 1; r x = []"},
		{KeyWrites, set, "add x 1; add x 2; r x = [2]; add x 3"},
		{KeyPrefix, "w x 1, w y 1; w y 2; r x = 1, r x = 1, r y = 2", "w x 1; r x = nil, r x = nil"},
		// An operation that outlasts the read keeps its writes, and loses its outcome and results.
		{KeyPrefix, "w x 1; 20-45: r x = 1; b 30-50: r x = 1, w x 2; c 40-50: r x = 2", "w x 1; r x = nil; info: r x, w x 2"},
		{KeyPrefix, "w x 1, scan {y:nil} = {y:9}, scan; scan = {x:1 y:9}", "w x 1; scan x = {}"},
		{KeyPrefix, "w x 1; w x 2; scan = {x:2 y:9}", "w x 1; w x 2; scan x = {x:1}"},
	} {
		if got := format(plantedIn(parse(c.history), Options{}, LostWrite(), c.scope)[0].Ops...); got != c.want {
			t.Errorf("scope %d of %q: got %q, want %q", c.scope, c.history, got, c.want)
		}
	}
}

// A write is covered only if a current read contradicts its loss in every order of the operations.
func TestWhichWritesAreCovered(t *testing.T) {
	const racing = "@1: w x 1; @3: w x 2; b 22-28 @2: w x 3; @4: r x = 2"
	isOfB := func(op *history.Op) bool { return op.Client == "b" }
	for _, c := range []struct {
		history string
		options Options
		want    []int // the IDs of the writes
	}{
		{"w x 1; b 12-30: r x = 1", Options{}, nil},
		{"w x 1; stale: r x = 1", Options{}, nil},
		{"w x 1; cas x 1 → 2", Options{}, nil},
		{"info: w x 1; r x = 1", Options{}, nil},
		{"w x 1; w x 2, r x = 1", Options{}, nil},
		{"w x 1, w x 2; r x = 2", Options{}, []int{0}},
		{"w x [1]; w x [2]; r x = [2]", Options{}, []int{1}},
		{"w x 1; w y 1; r x = 1; scan = {x:1 y:1}", Options{Keys: []string{"y"}}, []int{1}},
		{"w x 1; w y 1; r x = 1; b: r y = 1", Options{Judged: isOfB}, []int{1}},

		// A scan observes the keys that it covers and does not return.
		{"w x 1; del x; scan = {}", Options{}, []int{1}},
		{"w x 1; del x; scan {x:nil} = {}", Options{}, []int{1}},
		{"w x 1; del x; scan {y:nil} = {}; scan", Options{}, nil},

		// A concurrent write could explain the loss, unless stored timestamps order the two.
		{racing, Options{}, nil},
		{racing, Options{Stored: true}, []int{1}},
		{"@2: w x 1; @1: w x 2; r x = 2", Options{}, []int{1}},
		{"b 10-90: w x 1; w x 1; w x 2; r x = 2", Options{}, nil},

		// A write of unknown outcome is assumed to take effect by its time-out or its first read.
		{"info: w x 1; w x 2; r x = 2", Options{}, nil},
		{"info: w x 1; w x 2; w x 3; r x = 3", Options{}, []int{2}},
		{"b info 10-never: w x 1; w x 2; w x 3; r x = 3", Options{}, []int{2}},
		{"b info 10-27: w x 1; w x 2; w x 3; r x = 3", Options{}, nil},
		{"info: w x 1; w x 2; r x = 1; w x 3; r x = 3", Options{}, nil},

		{"add x 1; add x 2; r x = [1 2]; r x = [2]", Options{}, []int{1}},
		{"add x 1; add x 1; r x = [1]", Options{}, nil},
		{"w x 1; add x 2; r x = [1 2]", Options{}, nil},
		{"inc x 1; inc x -2; r x = -1", Options{}, []int{0, 1}},
		{"info: inc x 5; inc x 1; r x = 6", Options{}, nil},
		{"info: inc x 5; inc x 1; r x = 6; r x = 1; r x = 6", Options{}, []int{1}},
	} {
		x := NewIndex(parse(c.history), c.options)
		x.build()
		var got []int
		for _, l := range x.coveredLosses() {
			got = append(got, l.op.ID)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%q: covered are %v, want %v", c.history, got, c.want)
		}
	}
}
