package scenarios_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/scenarios"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/run"
)

// booking copies examples/booking, applies pairs of replacements to its files, and returns a request
// for the copy.
func booking(t *testing.T, replacements ...string) run.Request {
	t.Helper()
	dir := t.TempDir()
	for _, name := range []string{"booking.toml", "schema.sql", "book.sql", "cancel.sql"} {
		text, err := os.ReadFile(filepath.Join("..", "examples", "booking", name))
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, name), []byte(strings.NewReplacer(replacements...).Replace(string(text))), 0o666)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return run.Request{Scenario: filepath.Join(dir, "booking.toml"), Seed: 1}
}

func runRequest(t *testing.T, q run.Request) (r *run.Result, verdicts string) {
	t.Helper()
	r, err := runner.Scenarios{}.Run(q)
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range r.Verdicts {
		verdicts += strings.Join(append([]string{v.Check + ": " + v.Verdict + ": " + v.Summary}, v.Details...), "\n") + "\n"
	}
	return r, verdicts
}

func TestDoubleBookingIsFoundAndShrunk(t *testing.T) {
	soak.Slow(t)
	q := booking(t, `duration = "30s"`, `duration = "8s"`, `"15s"`, `"2s"`, `"6s"`, `"1s"`, `"process", "network"`, "")
	r, verdicts := runRequest(t, q)
	for _, want := range []string{"always: violation", "Its client: c", " ran book.sql at ", "-- returned 0\n  INSERT INTO bookings"} {
		if !strings.Contains(verdicts, want) {
			t.Fatalf("no %q in:\n%s", want, verdicts)
		}
	}
	if again, _ := runRequest(t, q); again.Trace != r.Trace {
		t.Errorf("one seed has the traces %s and %s", r.Trace, again.Trace)
	}
	inputs, err := runner.Scenarios{}.Inputs(q)
	if err != nil || len(inputs) != 4 || !slices.Contains(inputs, filepath.Join(filepath.Dir(q.Scenario), "cancel.sql")) {
		t.Errorf("the inputs are %q, %v", inputs, err)
	}

	shrunk, err := runner.Scenarios{}.Shrink(q, func() bool { return true }, func(r *run.Result) bool { return r.Exit == run.ExitSafety })
	if err != nil {
		t.Fatal(err)
	}
	q.Scenario = filepath.Join(t.TempDir(), "shrunk.toml") // without the SQL files
	if err := os.WriteFile(q.Scenario, []byte(shrunk.Text), 0o666); err != nil {
		t.Fatal(err)
	}
	if _, verdicts = runRequest(t, q); !strings.Contains(verdicts, "always: violation") || !strings.Contains(verdicts, "2 of 2 script runs") {
		t.Errorf("the shrunk scenario:\n%s\nhas the verdicts:\n%s", shrunk.Text, verdicts)
	}
}

func TestMistakesInScriptsAreUsageErrors(t *testing.T) {
	soak.Slow(t)
	for want, replacements := range map[string][]string{
		"the script ends inside a transaction": {"\nSELECT count", "\nBEGIN;\nSELECT count"},
		"schema.sql:2: ":                       {"REFERENCES rooms", "REFERENCES halls"},
		"book.sql:7: ":                         {"INSERT INTO bookings", "INSERT INTO bokings"},
	} {
		_, err := run.Once(runner.Scenarios{}, booking(t, append(replacements, `"30s"`, `"20s"`, `"15s"`, `"10s"`, `"300ms"`, `"2s"`)...), false)
		if usage := new(run.UsageError); !errors.As(err, &usage) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a usage error with %q", err, want)
		}
	}
}

func TestPgbenchVerdicts(t *testing.T) {
	soak.Slow(t)
	const unique = "CREATE UNIQUE INDEX"
	transaction := []string{"\nSELECT count", "\nBEGIN ISOLATION LEVEL SERIALIZABLE;\nSELECT count", `\endif`, "\\endif\nCOMMIT;"}
	for name, c := range map[string]struct {
		replacements []string
		exit         int
		want         string
	}{
		"one transaction":  {transaction, run.ExitOK, "always: ok"},
		"unexpected error": {[]string{"CREATE INDEX", unique}, run.ExitSafety, "scripts: violation: book.sql:7: duplicate key"},
		"allowed error":    {[]string{"CREATE INDEX", unique, "variables =", "allow-errors = [\"23505\"]\nvariables ="}, run.ExitOK, "always: ok"},
		// No script writes, and the schema ends with a query.
		"invalid initial rows": {[]string{"generate_series(1, :rooms);", "generate_series(1, :rooms); SELECT count(*) FROM rooms;",
			"weight = 3", "weight = 0", "DELETE FROM", "SELECT FROM", `"300ms"`, `"3s"`, "always = [", `always = ["SELECT count(*) = 2 FROM rooms", `}, run.ExitSafety, "always: violation"},
		// The invariant does not hold until the last statement of the schema, which a crash interrupts.
		"fault during the schema": {append([]string{
			`families = ["process", "network"]`, `plan = ["at T+3.7s crash n1,n2,n3 for 1s"]`, `from = "6s"`, `from = "1s"`,
			"always = [", `always = ["SELECT count(*) = 3 FROM rooms", `}, transaction...), run.ExitOK, "always: ok: 2 invariants"},
	} {
		if r, verdicts := runRequest(t, booking(t, append(c.replacements, `"30s"`, `"20s"`, `"15s"`, `"10s"`, `"300ms"`, `"600ms"`)...)); r.Exit != c.exit || !strings.Contains(verdicts, c.want) {
			t.Errorf("%s: exit code %d, want %d and %q in:\n%s", name, r.Exit, c.exit, c.want, verdicts)
		}
	}
}

// A script that fails with 40001 is run again with the same random numbers.
func TestPgbenchRetries(t *testing.T) {
	soak.Slow(t)
	script := `\set r random(1, 1000000000)
\if :first = 0
\set first :r
\endif
\set same 1 / case when :first = :r then 1 else 0 end
BEGIN; SELECT count(*) FROM rooms;
\set tries :tries + 1
\if :tries % 3 <> 0
SELECT crdb_internal.force_error('40001', 'again');
\endif
COMMIT;
\set first 0
`
	q := booking(t, "rooms = 3", "rooms = 3, first = 0, tries = 0", "always = [", "# always = [", "weight = 3", "weight = 0", `"process", "network"`, "", `"300ms"`, `"3s"`)
	if err := os.WriteFile(filepath.Join(filepath.Dir(q.Scenario), "cancel.sql"), []byte(script), 0o666); err != nil {
		t.Fatal(err)
	}
	if r, verdicts := runRequest(t, q); r.Exit != run.ExitOK || strings.Contains(verdicts, "retries: 0,") {
		t.Errorf("exit code %d:\n%s", r.Exit, verdicts)
	}
}

func TestPgbenchMistakes(t *testing.T) {
	for _, c := range [][3]string{
		{`\if :taken = 0`, `\shell true`, `book.sql:6: \shell is not supported`},
		{`"cancel.sql"`, `"missing.sql"`, "missing.sql: no such file"},
		{`"cancel.sql"`, `"book.sql"`, "two scripts are named book.sql"},
		{"weight = 1", "weight = -1", "weight = -1"},
		{"weight = 1", "wieght = 1", "unknown key"},
		{`name = "pgbench"`, `name = "bank"`, "has no effect"},
		{"variables =", "schedule = [\"T+5s c9 seed=1 book.sql\"]\nvariables =", "booking.toml:12: the schedule names the client c9"},
		{"SELECT count(*) = 1 FROM", "DELETE FROM", "booking.toml:23: always has"},
	} {
		if _, err := scenarios.Load(booking(t, c[0], c[1]).Scenario); err == nil || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("with %s: got error %v, want %q", c[1], err, c[2])
		}
	}
}

func TestSQLTextRoundTrips(t *testing.T) {
	for _, text := range []scenarios.SQLText{"\nSELECT '\\';\n", "SELECT 'a'", "SELECT '''';\n", "SELECT 1;\r\n", "SELECT \"é\";\n[checks]\n"} {
		s, err := scenarios.Load(booking(t).Scenario)
		if err != nil {
			t.Fatal(err)
		}
		s.Workload.Pgbench.SchemaText = text
		if again, err := scenarios.Parse(s.String()); err != nil || again.Workload.Pgbench.SchemaText != text {
			t.Errorf("%q does not parse back: %v\n%s", text, err, s)
		}
	}
}
