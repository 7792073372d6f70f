package scenarios

import (
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/db/sql/exec"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/sqlgen/repro"
	"simulacrum/simtest/spec"
)

// loadShort returns a built-in scenario that ends soon.
func loadShort(t *testing.T, name string) *Scenario {
	s, err := Load(name)
	if err != nil {
		t.Fatal(err)
	}
	s.Duration, s.Faults.From, s.Faults.To = spec.Duration(time.Second/10), 0, 0
	s.Checks.Liveness = s.Duration
	return s
}

// runFromText runs a scenario as it would be read from a kept file, and returns the verdict of a check too.
func runFromText(t *testing.T, s *Scenario, seed uint64, check string) (*Result, checker.Verdict) {
	t.Helper()
	s, err := Parse(s.String())
	if err != nil {
		t.Fatal(err)
	}
	r, err := rerun(s, seed)
	if err != nil {
		t.Fatal(err)
	}
	if i := slices.IndexFunc(r.Verdicts, func(v checker.Verdict) bool { return v.Check == check }); i >= 0 {
		return r, r.Verdicts[i]
	}
	return r, checker.Verdict{}
}

func TestNarrowedRoundsKeepTheirChoices(t *testing.T) {
	for _, name := range []string{"mvcc", "coordinator"} {
		s := loadShort(t, name)
		first, _ := runFromText(t, s, 1, "")
		narrowed := s.Spec()
		if !(reporter{first}).NarrowWorkload(narrowed, time.Hour, 0) {
			t.Fatalf("%s has no round", name)
		}
		s = FromSpec(narrowed)
		s.Workload.Swarm += "removed: 1/2\n"
		if _, v := runFromText(t, s, 2, "swarm"); v.Valid != checker.Unknown || !strings.Contains(v.Summary, "swarm: removed;") {
			t.Errorf("%s: exactly the added line must be unfit: %+v", name, v)
		}
	}
}

func TestAdversaryMakesPinnedSeries(t *testing.T) {
	const series = "series: commit batch before EndTxn > delay + read + delay + read" // longer than a drawn one
	s := loadShort(t, "coordinator")
	s.Workload.Swarm = series
	if r, _ := runFromText(t, s, 1, ""); !slices.Contains(reporter{r}.PinsReached(), series) {
		t.Errorf("the run has reached only %q", reporter{r}.PinsReached())
	}
	s.Workload.Swarm += " + removed"
	if _, v := runFromText(t, s, 1, "swarm"); v.Valid != checker.Unknown {
		t.Errorf("an unknown move gives %+v", v)
	}
}

func TestStoredComparisonReplacesGeneratedSQL(t *testing.T) {
	for _, name := range []string{"query-model", "schema-model", "queries"} {
		for value, want := range map[string]checker.Valid{"1": checker.OK, "2": checker.Violation} {
			s := loadShort(t, "query-model")
			s.Workload.Name = name
			narrowed := s.Spec()
			s.Workload.Comparison = &repro.Stored{Oracle: "model", Why: "wrong", Assertion: "step0 = " + repro.Literal([]string{"1"}),
				Setup: []string{"CREATE TABLE t (a INT PRIMARY KEY)", "INSERT INTO t VALUES (" + value + ")"}, Steps: []string{"SELECT a FROM t"}}
			r, v := runFromText(t, s, 1, "queries")
			if v.Valid != want || v.Unjudged {
				t.Errorf("%s with the value %s: %+v", name, value, v)
			}
			if (reporter{r}).NarrowWorkload(narrowed, 0, 0) != (want == checker.Violation) {
				t.Errorf("%s with the value %s: exactly a failure must narrow the workload", name, value)
			}
		}
	}
}

func TestStoredWriteMayBeRejectedAfterTheFix(t *testing.T) {
	for assertion, isJudged := range map[string]bool{"step1 = distinct(step1)": true, "count(step1) = 2": false} {
		s := loadShort(t, "query-model")
		s.Workload.Comparison = &repro.Stored{Oracle: "effects", Why: "duplicates", Assertion: assertion,
			Setup: []string{"CREATE TABLE t (a INT PRIMARY KEY)", "INSERT INTO t VALUES (1)"}, Steps: []string{"INSERT INTO t VALUES (1)", "SELECT a FROM t"}}
		if _, v := runFromText(t, s, 1, "queries"); v.Valid != checker.OK || v.Unjudged == isJudged {
			t.Errorf("%s: %+v", assertion, v)
		}
	}
}

func TestWrongNarrowingIsRefused(t *testing.T) {
	for _, c := range []struct {
		name, want string
		swarm      SQLText
		comparison *repro.Stored
	}{
		{"default", "cannot use it", "keys: 1/5", nil},
		{"mvcc", "a larger limit", "keys: 7/5", nil},
		{"mvcc", "cannot use it", "", &repro.Stored{Oracle: "a"}},
		{"query-model", "are required", "", &repro.Stored{Oracle: "a"}},
		{"query-model", "step1", "", &repro.Stored{Oracle: "a", Why: "b", Steps: []string{"SELECT"}, Assertion: "step1 = empty"}},
	} {
		s, err := Load(c.name)
		if err == nil {
			s.Workload.Swarm, s.Workload.Comparison = c.swarm, c.comparison
			_, err = Parse(s.String())
		}
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// playBack returns a scenario without faults that plays a recording.
func playBack(t *testing.T, name, recording string) *Scenario {
	s := loadShort(t, name)
	s.Faults.Plan, s.Checks.Liveness, s.Workload.Recording = []string{}, 20*spec.Duration(time.Second), SQLText(recording)
	return s
}

func TestRecordingPlaysWithAnotherSeed(t *testing.T) {
	s := loadShort(t, "serial-replay")
	s.Faults.Plan, s.Checks.Liveness = []string{}, spec.Duration(soak.Size(7*time.Second, 20*time.Second))
	s.Workload.Replay.Changers = 1 // a race between two changes may end differently, which stops a playback
	// So may a race between a job and its cancellation.
	isCanceled := func(op history.Op) bool { return strings.Contains(op.Err, "job canceled") }
	seed := uint64(1)
	first, _ := runFromText(t, s, seed, "")
	for slices.ContainsFunc(first.History.Ops[:50], isCanceled) {
		seed++
		first, _ = runFromText(t, s, seed, "")
	}
	narrowed := s.Spec()
	if !(reporter{first}).NarrowWorkload(narrowed, time.Duration(first.History.Ops[40].Call), time.Second) {
		t.Fatal("the run has no recording")
	}
	s = FromSpec(narrowed)
	s.Checks.Liveness = 20 * spec.Duration(time.Second) // the clients run for this long
	r, v := runFromText(t, s, seed+1, "serial-replay")
	if done, total := r.recordable.Followed(); v.Valid != checker.OK || done != total || total < 5 {
		t.Errorf("%d of %d transactions were followed: %+v", done, total, v)
	}
}

const (
	recordedTable = `{"client":"c1","start":1,"end":2,"committed":true,"changes":1,"calls":[{"implicit":true,"statements":[{"sql":"CREATE TABLE t (k INT PRIMARY KEY, v INT)","writes":true,"change":{}}]}]}
{"client":"c1","start":2,"end":3,"committed":true,"calls":[{"implicit":true,"statements":[{"sql":"INSERT INTO t VALUES (1, 1), (2, 1)","writes":true}]}]}
`
	recordedIndex = `{"client":"c1","start":3,"end":9,"committed":true,"changes":1,"calls":[{"implicit":true,"statements":[{"sql":"CREATE INDEX ON t (v)","writes":true,"change":{"names":["t"]}}]}]}
`
	recordedUpdate = `{"client":"c2","start":4,"end":5,"committed":true,"repeat":true,"calls":[{"implicit":true,"statements":[{"sql":"UPDATE t SET v = v + 1","writes":true,"robust":true}]}]}
`
	recordedEpisode = `{"database":"e1","differs_from":"built-in"}
{"sql":"CREATE TABLE t (k INT PRIMARY KEY)"}
{"sql":"SELECT k FROM t","later":true}
`
)

// A playback that deviates from its recording is no evidence of a fix.
func TestPlaybackNoticesDeviations(t *testing.T) {
	for _, c := range []struct {
		name, scenario, recording string
		isFollowed                bool
	}{
		{"unchanged", "serial-replay", recordedTable + recordedIndex, true},
		{"failed schema change", "serial-replay", recordedTable + strings.Replace(recordedIndex, "CREATE", "CREATE UNIQUE", 1), false},
		{"corrected schema change", "serial-replay", recordedTable + strings.NewReplacer("CREATE", "CREATE UNIQUE", `"calls"`, `"wrong":true,"calls"`).Replace(recordedIndex), true},
		{"refused statement", "serial-replay", strings.Replace(recordedTable, "INTO t", "INTO gone", 1), false},
		{"refusal beside an unrelated change", "serial-replay", recordedTable + recordedIndex + strings.Replace(recordedUpdate, "UPDATE t", "UPDATE gone", 1), false},
		{"refusal beside a change of its table", "serial-replay", recordedTable + recordedIndex + strings.Replace(recordedUpdate, "v + 1", "gone", 1), true},
		{"unchanged episode", "sql-corpus", recordedEpisode, true},
		{"refused query", "sql-corpus", strings.Replace(recordedEpisode, "SELECT k", "SELECT gone", 1), false},
		{"recorded refusal", "sql-corpus", strings.Replace(recordedEpisode, `SELECT k FROM t"`, `SELECT gone FROM t","code":"42703"`, 1), true},
	} {
		r, v := runFromText(t, playBack(t, c.scenario, c.recording), 1, strings.TrimPrefix(c.scenario, "sql-"))
		isWhole := slices.Contains(reporter{r}.PinsReached(), "100% of the recording")
		if want := map[bool]checker.Valid{true: checker.OK, false: checker.Vacuous}[c.isFollowed]; v.Valid != want || isWhole != c.isFollowed {
			t.Errorf("%s: reached its end: %t; %+v", c.name, isWhole, v)
		}
	}
}

func TestPlaybackRepeatsWritesDuringSchemaChange(t *testing.T) {
	_, v := runFromText(t, playBack(t, "serial-replay", recordedTable+recordedIndex+recordedUpdate), 1, "serial-replay")
	i := slices.IndexFunc(v.Counts, func(c checker.Count) bool { return c.Name == "writes" })
	if v.Valid != checker.OK || v.Counts[i].N <= 3 {
		t.Errorf("the update was not repeated: %+v", v)
	}
}

func TestWrongRecordingIsRefused(t *testing.T) {
	for _, c := range []struct{ scenario, recording, want string }{
		{"default", recordedTable, "cannot use it"},
		{"serial-replay", recordedEpisode, `entry 1: json: unknown field "database"`},
		{"serial-replay", recordedTable + strings.Replace(recordedIndex, `"implicit":true,`, "", 1), "entry 3: a transaction is one implicit call"},
		{"serial-replay", strings.Replace(recordedIndex, `"changes"`, `"repeat":true,"changes"`, 1), "cannot repeat"},
		{"sql-corpus", `{"database":"e1"}`, "has no statement"},
		{"sql-corpus", `{"database":"e1; DROP ROLE x"}`, "a name such as"},
		{"sql-corpus", recordedEpisode + `{"sql":"COPY t TO '/tmp/t'"}`, "entry 4: the statement could affect"},
		{"sql-corpus", recordedEpisode + `{"database":"e2"}`, "must be the only one"},
		{"sql-corpus", strings.Repeat(" ", 1<<20), "the limit is"},
	} {
		if _, err := Parse(playBack(t, c.scenario, c.recording).String()); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.100s: got %v, want %q", c.recording, err, c.want)
		}
	}
}

func TestOnlyPlansMatterToOneSession(t *testing.T) {
	c := spec.SectionOf[*section](playBack(t, "sql-corpus", recordedEpisode).Spec())
	if c.IsIncidental(exec.OperatorProbePrefix+"scan") || !c.IsIncidental("txn: next epoch") {
		t.Error("exactly the probes of plans must be circumstances")
	}
}
