package scenarios

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
	"simulacrum/simtest/harness"
	runs "simulacrum/simtest/run"
)

// raceScenario starts the script twice, far enough apart that only a hold makes the runs overlap.
const raceScenario = `name = "race"
duration = "9s"
%s
[workload]
name = "pgbench"
[workload.pgbench]
schema-text = """CREATE TABLE t (id int PRIMARY KEY, n int, other int); INSERT INTO t VALUES (0, 1, 0), (1, 1, 0);
CREATE TABLE names (name int); CREATE VIEW v AS SELECT id, n AS total, other FROM t;"""
schedule = ["T+6s c1 seed=1 a.sql", "T+6.2s c2 seed=2 a.sql"]
[[workload.pgbench.script]]
file = "a.sql"
text = '''%s'''
[checks]
invariants = false
[faults]
from = "0s"
to = "8s"
[topology]
ranges = 1
replicas = 1
[[topology.region]]
name = "here"
zones = ["a"]
nodes = 1
clients = 2
`

// runForReport runs a scenario as the command does, and returns the text of its failures and caveats.
func runForReport(t *testing.T, s *Scenario) (*runs.Result, string) {
	t.Helper()
	r, err := s.Resolve(max(s.Seed, 1), server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	res, err := Run(r, Options{})
	if err != nil {
		t.Fatal(err)
	}
	o := res.Outcome()
	reporter{res}.Annotate(o)
	out := harness.Summarize(runs.Request{}, o)
	text := strings.Join(slices.Concat(out.Caveats, out.Remarks), "\n")
	for _, v := range out.Verdicts {
		if v.Exit() != runs.ExitOK {
			text += fmt.Sprintf("%s: %s\n%s\n", v.Check, v.Summary, strings.Join(v.Details, "\n"))
		}
	}
	return out, text
}

func TestRaceSearch(t *testing.T) {
	soak.Slow(t)
	const (
		level    = "isolation = 'read-committed'\n"
		search   = level + "[races]\nsearch = true\nhold = '500ms'\n"
		read     = "SELECT n FROM t WHERE id = 0 \\gset\n"
		write    = "UPDATE t SET n = :n + 1 WHERE id = 0;\n"
		slowRead = read + "\\sleep 300 ms\n"
		register = "SELECT EXISTS (SELECT FROM names WHERE name = %[1]s) AS taken \\gset\nINSERT INTO names SELECT %[1]s WHERE NOT ':taken';\n"
	)
	block := func(body string) string { return "BEGIN;\n" + body + "COMMIT;\n" }
	for _, c := range []struct {
		name, keys, script string
		exit               int
		want               []string // nil: nothing is reported
	}{
		{"no search", level, block(read + write), runs.ExitOK, nil},
		{"upgraded", "isolation = 'upgraded'", block(slowRead + write), runs.ExitOK, []string{"upgraded to SERIALIZABLE"}},
		{"default level", "", block(slowRead + write), runs.ExitSafety, []string{"lost update"}},
		{"stored level", "seed = 1", block(slowRead + write), runs.ExitOK, []string{"upgraded to SERIALIZABLE"}},
		{"dialect of a session", "dialect = 'cockroachdb'", "SET dialect = postgresql;\n" + block(read+write), runs.ExitUnknown, []string{"-waive upgraded-isolation"}},
		{"by chance", level, block(slowRead + write), runs.ExitSafety, []string{"lost update"}},
		{"autocommit by chance", level, slowRead + write, runs.ExitUnknown, []string{"possible lost update"}},
		{"lost update", search, block(read + write), runs.ExitSafety,
			[]string{"c1 read the column n, c2 changed it", "c2  UPDATE t SET n = 1 + 1", "c1  UPDATE t SET n = 1 + 1", "the failure disappears"}},
		{"autocommit", search, read + write, runs.ExitSafety, []string{"lost update", "remains under SERIALIZABLE"}},
		{"autocommit, upgraded", strings.Replace(search, ReadCommitted, Upgraded, 1), read + write, runs.ExitSafety, []string{"lost update"}},
		{"accepted", search + "accept = ['lost update.*UPDATE t']", block(read + write), runs.ExitOK, nil},
		{"subquery on another row", level, block("UPDATE t SET n = (SELECT n + 1 FROM t WHERE id = 1) WHERE id = 0;\n\\sleep 300 ms\n"), runs.ExitOK, nil},
		{"last writer wins", search, block(read + "\\set m :client_id + 5\nUPDATE t SET n = :m WHERE id = 0;\n"), runs.ExitUnknown, []string{"unjudged overlap", "the last writer wins"}},
		{"waived", "waive = ['overlap']\n" + search, block(read + "\\set m :client_id + 5\nUPDATE t SET n = :m WHERE id = 0;\n"), runs.ExitOK, []string{"waived overlap"}},
		{"version", search, block("SELECT n, other FROM t WHERE id = 0 \\gset\nUPDATE t SET n = :n + 1, other = :other + 1 WHERE id = 0 AND other = :other;\n"), runs.ExitOK, nil},
		{"unread column", search, block(read + "UPDATE t SET other = :client_id WHERE id = 0;\n"), runs.ExitOK, nil},
		{"unread column of a view", search, block("SELECT other FROM v WHERE id = 0;\nUPDATE t SET n = :client_id + 5, other = other + 1 WHERE id = 0;\n"), runs.ExitOK, nil},
		{"write skew", search, block(fmt.Sprintf(register, "7")), runs.ExitSafety, []string{"write skew", "the failure disappears"}},
		{"scans of other rows", search, block(fmt.Sprintf(register, ":client_id")), runs.ExitOK, nil},
		{"one statement", search, "INSERT INTO names SELECT 7 WHERE NOT EXISTS (SELECT FROM names);", runs.ExitSafety, []string{"write skew"}},
		{"queue", search, block("SELECT id FROM t WHERE n = 1 ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED \\gset\nUPDATE t SET n = 0 WHERE id = :id;\n"), runs.ExitOK, nil},
		{"overdraft", "always = ['SELECT n >= 0 FROM t']\n" + search, block(read + "UPDATE t SET n = n - :n WHERE id = 0;\n"), runs.ExitSafety,
			[]string{"always: broken", "Its race: stale read", "c2  UPDATE t SET n = n - 1", "the failure disappears"}},
		{"overdraft in autocommit", "always = ['SELECT n >= 0 FROM t']\n" + search, read + "UPDATE t SET n = n - :n WHERE id = 0;\n", runs.ExitSafety,
			[]string{"Its race", "remains under SERIALIZABLE"}},
		{"duplicate key", search, "SELECT max(id) AS id FROM t \\gset\nINSERT INTO t VALUES (:id + 1);", runs.ExitSafety, []string{"23505", "c1  (held)", "c2  INSERT INTO t", "c1  (rolled back)", "the failure remains"}},
		{"inside a routine", search, "DO $$ BEGIN IF NOT EXISTS (SELECT FROM names) THEN INSERT INTO names VALUES (7); END IF; END $$;", runs.ExitOK, []string{"unjudged overlap: DO"}},
		{"rows of their own", search, block(strings.ReplaceAll(read+write, "id = 0", "id = :client_id")), runs.ExitVacuous, []string{"no race was possible"}},
		{"one after the other", level + "[races]\nstrict = true", block(read + write), runs.ExitVacuous, []string{"no race was possible"}},
		{"no place", search, read, runs.ExitVacuous, []string{"none of 0 holds"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, err := Parse(fmt.Sprintf(raceScenario, c.keys, c.script))
			if err != nil {
				t.Fatal(err)
			}
			out, text := runForReport(t, s)
			if strings.Contains(text, "remains under SERIALIZABLE") && strings.Contains(text, "a rerun") {
				t.Errorf("a race that spans transactions was rerun:\n%s", text)
			}
			if t.Log(text); out.Exit != c.exit || c.want == nil && text != "" {
				t.Errorf("got %s, want %s", out.Outcome, runs.Outcomes[c.exit])
			}
			for _, want := range c.want {
				if !strings.Contains(text, want) {
					t.Errorf("the report lacks %q", want)
				}
			}
		})
	}
}

func TestInvalidRaceKeys(t *testing.T) {
	for keys, want := range map[string]string{
		"isolation = 'dirty'":     "unknown isolation level",
		"[races]\naccept = ['(']": "regular expressions",
		"[races]\naccept = ['']":  "every race",
		"[races]\nhold = '2m'":    "at most 1m",
	} {
		if _, err := Parse(fmt.Sprintf(raceScenario, keys, "SELECT 1;")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", keys, err, want)
		}
	}
}

// A sweep needs each anomaly in some run. The rarest occurs in a third of them.
func TestMixedLevelsHavePermittedAnomalies(t *testing.T) {
	soak.Slow(t)
	s, err := Load("mixed-levels")
	if err != nil {
		t.Fatal(err)
	}
	s.Faults.Families, s.Knobs.Perturb = nil, false
	seen := map[string]bool{}
	for s.Seed = 1; s.Seed <= 12 && len(seen) < 3; s.Seed++ {
		out, text := runForReport(t, s)
		if out.Exit != runs.ExitOK || len(out.Goals) != 3 {
			t.Fatalf("seed %d: %s with %d goals\n%s", s.Seed, out.Outcome, len(out.Goals), text)
		}
		for _, goal := range out.Goals {
			if goal.Count > 0 {
				seen[goal.Kind] = true
			}
		}
	}
	if len(seen) < 3 {
		t.Errorf("only these anomalies occur: %v", seen)
	}
}

func TestMixedLevelsAcceptFailedSpill(t *testing.T) {
	soak.Slow(t)
	s, err := Parse(`name = "spill"
duration = "6s"
workload = { name = "mixed-levels", think = "100ms" }
faults = { from = "5s", to = "6s", plan = ["at T+5s disk-read-error n1 for 1s rate=100%"] }
pace = { stop-early = true }
knobs.set = { "sql.spill.bytes" = 1 }
topology = { ranges = 1, region = [{ name = "us-east", zones = ["a", "b", "c"], nodes = 1, clients = 6 }] }`)
	if err != nil {
		t.Fatal(err)
	}
	r, err := s.Resolve(1, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	res, err := Run(r, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(res.History.Ops, func(op history.Op) bool { return strings.Contains(op.Err, "53100") }) {
		t.Error("no statement failed to read its temporary file")
	}
	if got := checker.Worst(res.Verdicts...); got != checker.OK {
		t.Errorf("%s: %v", got, res.Verdicts)
	}
}

// The faults end before the setup does, so all holds are in overtime. They must not end with the
// first place that meets another connection.
func TestRaceSearchAfterLongSetup(t *testing.T) {
	soak.Slow(t)
	const (
		transaction = "BEGIN;\nSELECT %[1]s FROM t WHERE id = 0 \\gset\nUPDATE t SET %[1]s = %[1]s + 1 WHERE id = 0;\nCOMMIT;\n\\sleep 300 ms\n"
		places      = 2
	)
	script := fmt.Sprintf(transaction, "n") + fmt.Sprintf(transaction, "other")
	text := fmt.Sprintf(raceScenario, "isolation = 'read-committed'\n[races]\nsearch = true\n", script)
	s, err := Parse(strings.NewReplacer(`to = "8s"`, `to = "1s"`, "schedule = ", "# ").Replace(text))
	if err != nil {
		t.Fatal(err)
	}
	out, report := runForReport(t, s)
	if report != "" {
		t.Error(report)
	}
	i := slices.IndexFunc(out.Verdicts, func(v runs.Verdict) bool { return v.Check == "races" })
	var holds int
	_, counts, _ := strings.Cut(out.Verdicts[i].Summary, "; ")
	if _, err := fmt.Sscanf(counts, "%d hold", &holds); err != nil || holds < 2*places {
		t.Errorf("want at least two holds at each of %d places: %s", places, out.Verdicts[i].Summary)
	}
}

// Tracking races on the side requires no concurrency, but then shows nothing about them.
func TestRacesAreUntestedWithoutConcurrency(t *testing.T) {
	soak.Slow(t)
	s, err := Parse(fmt.Sprintf(raceScenario, "isolation = 'read-committed'\n[races]\naccept = ['none']", "UPDATE t SET n = n + 1 WHERE id = 0;\n"))
	if err != nil {
		t.Fatal(err)
	}
	out, _ := runForReport(t, s)
	isUnmet := func(ob runs.Obligation) bool { return ob.Status != runs.StatusMet }
	if out.Exit != runs.ExitOK || out.Guarantees["Freedom from races"] != "untested" || slices.ContainsFunc(out.Obligations, isUnmet) || !out.TestsApplication() {
		t.Errorf("%s, with %v and %v of %+v", out.Outcome, out.Guarantees, out.Obligations, out.Design)
	}
}

func TestStarvedClientIsReported(t *testing.T) {
	soak.Slow(t)
	text := fmt.Sprintf(raceScenario, "", "SET statement_timeout = '100ms';\nSELECT pg_advisory_lock(1);\n\\sleep 1500 ms\n")
	s, err := Parse(strings.Replace(text, `seed=2 a.sql"`, `seed=2 a.sql", "T+6.5s c2 seed=3 a.sql"`, 1))
	if err != nil {
		t.Fatal(err)
	}
	if out, _ := runForReport(t, s); !strings.Contains(fmt.Sprint(out.Warnings), "it always failed for c2") {
		t.Errorf("got the warnings %q", out.Warnings)
	}
}

func TestStatementThatAlwaysFailsIsReported(t *testing.T) {
	soak.Slow(t)
	text := fmt.Sprintf(raceScenario, "", "SELECT 1;\n\\if :client_id = 0\nSELECT 1/0;\n\\endif\n")
	s, err := Parse(strings.Replace(text, "schedule =", "allow-errors = ['22012']\nschedule =", 1))
	if err != nil {
		t.Fatal(err)
	}
	if out, _ := runForReport(t, s); !strings.Contains(fmt.Sprint(out.Warnings), "[3], or it always failed") {
		t.Errorf("got the warnings %q", out.Warnings)
	}
}

func TestCheckHoldsOnlyForItsWriter(t *testing.T) {
	soak.Slow(t)
	text := fmt.Sprintf(raceScenario, "", "SET app.tenant = 'a';\nINSERT INTO names VALUES ('a', now() + interval '1 ms');\n")
	const columns = "name text CHECK (name = current_setting('app.tenant')), ends timestamptz CHECK (ends > now())"
	s, err := Parse(strings.Replace(text, "name int", columns, 1))
	if err != nil {
		t.Fatal(err)
	}
	if out, report := runForReport(t, s); out.Exit != runs.ExitOK {
		t.Error(report)
	}
}

func TestSleepIsNoOutage(t *testing.T) {
	soak.Slow(t)
	for _, script := range []string{"SELECT 1;\n\\sleep 4 s\n", "SELECT 1;\n\\sleep 1 ms\n" + strings.Repeat("SELECT pg_sleep(1);\n", 4)} {
		s, err := Parse(strings.NewReplacer(`"9s"`, `"12s"`, "[checks]", "[checks]\nliveness = '2s'").Replace(fmt.Sprintf(raceScenario, "", script)))
		if err != nil {
			t.Fatal(err)
		}
		if out, text := runForReport(t, s); out.Exit != runs.ExitOK {
			t.Errorf("%q: got %s\n%s", script, out.Outcome, text)
		}
	}
}

func TestFaultDuringStartupIsReported(t *testing.T) {
	soak.Slow(t)
	for at, want := range map[string]bool{"0s": true, "7s": false} {
		plan := "[faults]\nplan = ['at T+" + at + " crash all for 100ms']"
		s, err := Parse(strings.Replace(fmt.Sprintf(raceScenario, "", "SELECT 1;"), "[faults]", plan, 1))
		if err != nil {
			t.Fatal(err)
		}
		if _, text := runForReport(t, s); strings.Contains(text, startupCaveat) != want {
			t.Errorf("a crash at %s: got %q", at, text)
		}
	}
}
