package recorded

import (
	"fmt"
	"strings"
	"testing"

	"simulacrum/checker"
)

// events writes a history of Jepsen's from one event a line: process, type, steps, time.
func events(lines string) []byte {
	var b strings.Builder
	for _, line := range strings.Split(strings.TrimSpace(lines), "\n") {
		f := strings.Fields(line)
		n := len(f)
		fmt.Fprintf(&b, "{:process %s, :type :%s, :f :txn, :value %s, :time %s000000}\n", f[0], f[1], strings.Join(f[2:n-1], " "), f[n-1])
	}
	return []byte(b.String())
}

// Each history satisfies some consistency models and violates others, whose names stand
// with the verdict that they get.
func TestConsistency(t *testing.T) {
	for _, c := range []struct {
		name, model, events string
		ok, violation       string // consistency models, or "-a" and anomalies
		unknown             string
	}{
		{"one after the other, and the older value read", "rw-register", `
0 invoke [[:w :x 1]] 0
0 ok [[:w :x 1]] 1
0 invoke [[:w :x 2]] 2
0 ok [[:w :x 2]] 3
0 invoke [[:r :x nil]] 4
0 ok [[:r :x 1]] 5`, "serializable snapshot-isolation PL-3", "no-stale-reads strict-serializable strong-session-serializable strong-session-snapshot-isolation", ""},
		{"two readers of nothing order nothing", "list-append", `
1 invoke [[:r :z nil] [:append :x 1]] 90
2 invoke [[:append :z 1] [:append :y 1]] 98
2 ok [[:append :z 1] [:append :y 1]] 100
3 invoke [[:r :y nil] [:r :k nil]] 101
3 ok [[:r :y [1]] [:r :k []]] 110
4 invoke [[:r :k nil] [:r :x nil]] 111
4 ok [[:r :k []] [:r :x []]] 120
1 ok [[:r :z []] [:append :x 1]] 130
5 invoke [[:r :x nil] [:r :z nil]] 140
5 ok [[:r :x [1]] [:r :z [1]]] 150`, "no-stale-reads", "strict-serializable", ""},
		{"write skew", "list-append", `
0 invoke [[:r :x nil] [:append :y 1]] 0
1 invoke [[:r :y nil] [:append :x 2]] 0
0 ok [[:r :x nil] [:append :y 1]] 2
1 ok [[:r :y nil] [:append :x 2]] 3`, "snapshot-isolation read-committed consistent-view -a,-G2-item -a,G-single", "serializable repeatable-read -a,G2 -a,G2-item", ""},
		{"write skew on registers that were loaded before", "rw-register", `
0 invoke [[:r :x nil] [:w :y 1]] 0
1 invoke [[:r :y nil] [:w :x 1]] 1
0 ok [[:r :x 0] [:w :y 1]] 2
1 ok [[:r :y 0] [:w :x 1]] 3`, "snapshot-isolation", "serializable", ""},
		{"lost update", "rw-register", `
0 invoke [[:r :x nil] [:w :x 1]] 0
1 invoke [[:r :x nil] [:w :x 2]] 0
0 ok [[:r :x nil] [:w :x 1]] 2
1 ok [[:r :x nil] [:w :x 2]] 3`, "read-committed -a,G1c", "serializable snapshot-isolation cursor-stability -a,lost-update", ""},
		{"long fork", "list-append", `
0 invoke [[:append :x 1]] 0
1 invoke [[:append :y 1]] 0
2 invoke [[:r :x nil] [:r :y nil]] 0
3 invoke [[:r :x nil] [:r :y nil]] 0
0 ok [[:append :x 1]] 9
1 ok [[:append :y 1]] 9
2 ok [[:r :x [1]] [:r :y nil]] 9
3 ok [[:r :x nil] [:r :y [1]]] 9`, "read-committed parallel-snapshot-isolation causal update-serializable", "serializable snapshot-isolation prefix -a,G-nonadjacent", ""},
		{"a lost answer of one whose write was seen, and then of another", "rw-register", `
0 invoke [[:w :x 1]] 0
1 invoke [[:r :x nil] [:w :y 1]] 1
2 invoke [[:r :y nil] [:r :x nil]] 2
1 info [[:r :x 1] [:w :y 1]] 3
2 ok [[:r :y 1] [:r :x nil]] 4
0 info [[:w :x 1]] 5`, "read-committed", "serializable snapshot-isolation", ""},
		{"a lost answer that says nothing of its read", "list-append", `
0 invoke [[:r :x nil] [:append :y 1]] 0
1 invoke [[:append :x 1]] 0
1 ok [[:append :x 1]] 1
0 info [[:r :x nil] [:append :y 1]] 2
2 invoke [[:r :y nil] [:r :x nil]] 3
2 ok [[:r :y [1]] [:r :x [1]]] 4`, "no-stale-reads strict-serializable", "", ""},
		{"one element appended twice, and a fault at other keys", "list-append", `
0 ok [[:append :x 1]] 0
1 ok [[:append :x 1]] 1
0 ok [[:r :x [1 1]]] 2
2 invoke [[:append :a 1] [:r :b nil]] 3
3 invoke [[:append :b 1] [:r :a nil]] 4
2 ok [[:append :a 1] [:r :b [1]]] 5
3 ok [[:append :b 1] [:r :a [1]]] 6`, "", "no-stale-reads read-committed", "read-uncommitted"},
	} {
		for want, asked := range map[checker.Valid]string{checker.OK: c.ok, checker.Violation: c.violation, checker.Unknown: c.unknown} {
			for _, name := range strings.Fields(asked) {
				o := Options{Partial: true, Consistency: Names("").And(name)}
				if anomalies, ok := strings.CutPrefix(name, "-a,"); ok {
					o.Consistency, o.Anomalies = "", Names("").And(anomalies)
				}
				vs, err := judge(c.model, events(c.events), o)
				if err != nil || checker.Worst(vs...) != want {
					t.Errorf("%s, %s: want %s, got %v %v", c.name, name, want, vs, err)
				}
			}
		}
	}
}

// A violation names the weakest models that it rules out, and all stronger ones go with them.
func TestWeakest(t *testing.T) {
	for anomaly, want := range map[string]string{
		"G0": "read-uncommitted", "G1a": "read-committed", "G1c": "read-committed", "G-single": "consistent-view repeatable-read", "G2-item": "repeatable-read",
		"G-nonadjacent": "repeatable-read snapshot-isolation", "G-single-realtime": "no-stale-reads strong-snapshot-isolation", "G2-item-session": "strong-session-serializable",
	} {
		if got := strings.Join(weakest(func(model string) bool { return rulesOut(anomaly, model) }), " "); got != want {
			t.Errorf("%s rules out %s, want %s", anomaly, got, want)
		}
	}
	for model, others := range weaker {
		for _, other := range others {
			if _, known := weaker[other]; !known || Implies(other, model) {
				t.Errorf("%s implies %s, which is unknown or implies it", model, other)
			}
		}
	}
}
