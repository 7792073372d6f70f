package recorded

import (
	"slices"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
)

// Small histories of lists, each named after its anomaly.
const (
	oneAppend     = "append x 1; b: r x = [1]"
	abortedRead   = "fail: append x 1; b: r x = [1]"
	circularFlow  = "10-19: append x 1, r y = [1]; b 10-19: append y 1, r x = [1]"
	readSkew      = "10-19: append x 1, append y 1; b 10-19: r x = [], r y = [1]"
	writeSkew     = "10-19: r x = [], append y 1; b 10-19: r y = [], append x 1"
	longFork      = "c: append u 1; d: append v 1; e: r u = [1], r v = []; f: r u = [], r v = [1]"
	causalReverse = "c 5-90: r x = [], r y = [1]; append x 1; b: append y 1"
)

// twice repeats a history on other keys and clients.
func twice(text string) string {
	return text + "; " + strings.NewReplacer("x", "u", "y", "v", "b 10", "d 10", "10", "c 10").Replace(text)
}

// A violation needs an anomaly that -anomalies forbids. A pass needs certainty that the allowed
// ones hide no other.
func TestAllowedAnomalies(t *testing.T) {
	only := func(names Names) Options { return Options{Anomalies: names} }
	manyReads := strings.Repeat(", r z = []", maxOmittedReads)
	checkVerdicts(t, []verdictCase{
		{"list-append", oneAppend, only("-G1b"), ok, "(?s)not tested: G1b\n.*Checked: "},
		{"list-append", oneAppend, only("-G-single-realtime"), ok, "not tested: G-single-realtime\n"},
		{"list-append", oneAppend, only(Names("").And(graph.Names()...)), ok, "!not tested"},
		{"list-append", oneAppend, only("G1"), ok, "!cannot show"},
		{"list-append", circularFlow, only("G1c"), violation, ""},
		{"list-append", readSkew, only("G-single"), violation, "!not tested"},
		{"list-append", readSkew, Options{Consistency: "read-committed", Anomalies: "G-single"}, violation, "!none found"},
		{"rw-register", "r x = 1; w x 1", Options{Consistency: "read-committed", Anomalies: "-future-read"}, ok, ""},

		// The graph reports only an internal anomaly here, which must not mask a forbidden one.
		{"list-append", "append x 1; b 12-20: r x = [1], r x = []", only("G-single"), violation, "G-single"},
		{"list-append", "append x 1; b 12-20: r x = [1], r x = [], append x 2", only("lost-update"), violation, "lost-update"},

		// Cycles that the weakest sufficient model allows are not even looked for.
		{"list-append", twice(writeSkew), only("G-single"), ok, "!ignored"},
		{"list-append", twice(readSkew), only("G1c"), ok, "!ignored"},
		{"list-append", twice(circularFlow), only("G0"), ok, "!ignored"},

		{"list-append", twice(readSkew), only("-G-single"), unknown, "too many cycles"},
		{"list-append", readSkew + manyReads, only("-G-single"), unknown, "may hide others"},
		{"list-append", readSkew + "; c: r z = []" + manyReads, only("-G-single"), ok, "ignored: G-single"},
		{"list-append", readSkew + manyReads, only("internal"), ok, "ignored: G-single"},
		{"list-append", readSkew + manyReads, Options{Consistency: "consistent-view", Anomalies: "-G-single"}, ok, "ignored: G-single"},
		{"list-append", readSkew + ", r z = [9]", Options{Anomalies: "-G-single", Incomplete: true}, ok, "ignored: G-single;"},
		// The model allows the long fork, and -anomalies the read skew.
		{"list-append", readSkew + "; " + longFork, Options{Consistency: "consistent-view", Anomalies: "-G-single"}, unknown, "may hide other"},
	})
}

// A verdict names the model that was checked, the strongest that was tested, and the weakest that were refuted.
func TestNamedModels(t *testing.T) {
	at := func(models Names) Options { return Options{Consistency: models} }
	const twoKeys, lostUpdate = "append x 1, append y 1; b: r x = [1]", "r x = nil, w x 1; b: r x = nil, w x 2"
	checkVerdicts(t, []verdictCase{
		{"list-append", abortedRead, defaults, violation, `Refuted:\[read-committed\]`},
		{"list-append", readSkew, at("read-atomic"), violation, `Refuted:\[read-atomic\]`},
		{"rw-register", lostUpdate, at("cursor-stability"), violation, "weakest models violated"},
		{"list-append", causalReverse, at("strict-serializable"), violation, "no-stale-reads holds"},
		{"list-append", "append x 1; b: r x = []", at("strict-serializable"), violation, "!holds"},
		{"rw-register", "r x = 1; w x 1; r y = 9", at("read-committed"), violation, "!future-read:"},

		{"list-append", oneAppend, at("read-uncommitted"), ok, "Tested:read-uncommitted"},
		{"list-append", oneAppend, at("PL-2,no-stale-reads"), ok, "!Checked:read-committed"},
		{"list-append", twoKeys, at("linearizable"), ok, "Tested:no-stale-reads"},
		{"list-append", twoKeys, at("strict-serializable,linearizable"), ok, "Tested:no-stale-reads"},
		{"list-append", "append x 1; r x = [1]", at("strict-serializable"), vacuous, "no place was found for a stale read"},
		{"list-append", oneAppend, at("strong-read-uncommitted"), vacuous, "it tests no consistency model"},
		{"list-append", oneAppend, Options{Consistency: "serializable", Anomalies: "G1b"}, vacuous, "(?s)does not test serializable.*write skew"},
		{"list-append", oneAppend, Options{Consistency: "serializable", Anomalies: "-G2-item"}, ok, ""},
		{"list-append", oneAppend, Options{Skewed: true}, ok, "Checked:serializable"},
		{"list-append", oneAppend, Options{Consistency: "strong-snapshot-isolation", Skewed: true}, ok, "Checked: "},

		// The graph does not decide these models itself.
		{"list-append", writeSkew, at("prefix"), ok, "; snapshot-isolation implies prefix"},
		{"rw-register", "w x 1; w x 1; r x = 1", at("read-atomic"), unknown, "!read-committed holds"},
		{"rw-register", lostUpdate + "; w y 1; del y; w y 2; del y; r y = nil", at("read-atomic"), unknown, "which delete it saw"},

		// Only the models with real time require that timestamps explain the reads.
		{"rw-register", "ts=2: w x 1; b ts=1: r x = 1", defaults, violation, ""},
		{"rw-register", "ts=2: w x 1; b ts=1: r x = 1", at("read-committed"), ok, ""},
	})
}

// A value that no operation wrote may be the initial one, unless the key was absent.
func TestUnwrittenValues(t *testing.T) {
	weak := Options{Consistency: "read-committed", Partial: true}
	checkVerdicts(t, []verdictCase{
		{"rw-register", "r y = nil; w x 1; r x = 1; r x = 9", weak, unknown, "unwritten-value"},
		{"rw-register", "r x = nil; w x 1; r x = 1; r x = 9", weak, violation, "garbage-read"},
	})
}

// A verdict whose evidence does not fit the history is no pass, whichever run of the graph gave it.
func TestWrongEvidenceIsReported(t *testing.T) {
	for _, c := range []struct {
		options Options
		wrongAt graph.Isolation
	}{
		{Options{Consistency: "serializable"}, graph.Serializable},
		{Options{Consistency: "monotonic-atomic-view"}, graph.ReadCommitted},
		{Options{Consistency: "read-committed", extra: "G2-item"}, graph.Serializable},
	} {
		decide := func(h *history.History, o graph.Options) graph.Result {
			if o.Isolation == c.wrongAt {
				h = parse(circularFlow)
			}
			return graph.ListAppend(h, o)
		}
		vs := judgeModels(parse(readSkew), c.options, decide)
		if !slices.ContainsFunc(vs, func(v checker.Verdict) bool { return v.Check == "evidence" && v.Valid != ok }) {
			t.Errorf("%+v: %v", c, vs)
		}
	}
}
