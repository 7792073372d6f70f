//go:build unix

package exec

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

const serverPassword = "0pen-sesame"

// testServer is a PostgreSQL with the user's database.
type testServer struct{ target string }

func startServer(t *testing.T) testServer {
	server := postgres.StartAny(t)
	name, err := server.Database()
	if err != nil {
		t.Fatal(err)
	}
	s := testServer{server.ConnString() + " password=" + serverPassword + " dbname=" + name}
	s.query(t, "CREATE TABLE kept (n int); INSERT INTO kept VALUES (1); ALTER DATABASE "+name+" SET deadlock_timeout = '100ms'; SELECT 0")
	return s
}

// query runs statements on a new connection and returns the first value of the last one.
func (s testServer) query(t *testing.T, sql string) string {
	t.Helper()
	c, err := pgconn.Connect(t.Context(), s.target)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(t.Context())
	results, err := c.Exec(t.Context(), sql).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	return string(results[len(results)-1].Rows[0][0])
}

// exec runs a shell command as the suite. It checks that the server is left as it was, and that the
// password is in no output.
func (s testServer) exec(t *testing.T, command string, flags ...string) (code int, printed string) {
	t.Helper()
	const state = "SELECT concat((SELECT sum(n) FROM kept), ' ', (SELECT count(*) FROM pg_database), ' ', (SELECT count(*) FROM pg_roles))"
	dir, before := t.TempDir(), s.query(t, state)
	var out strings.Builder
	args := slices.Concat([]string{"-upstream", s.target, "-out", dir, "-jobs", "2", "-junit", filepath.Join(dir, "junit.xml")}, flags, []string{"--", "sh", "-c", command})
	code = Main(&output.Console{Out: &out, Err: &out, Now: time.Now}, args)
	if after := s.query(t, state); after != before {
		t.Errorf("the server's rows, databases and roles were %s and are %s", before, after)
	}
	written := out.String()
	err := filepath.Walk(dir, func(name string, _ os.FileInfo, err error) error {
		data, _ := os.ReadFile(name) // a folder has none
		written += string(data)
		return err
	})
	if err != nil || strings.Contains(written, serverPassword) {
		t.Errorf("the password is in the output, or that is unreadable: %v", err)
	}
	if strings.Contains(written, "Play and fork") {
		t.Error("a page offers to view a run that has no recording")
	}
	return code, out.String()
}

func TestUpstream(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	const increment, lost = "UPDATE kept SET n = n + 1", "-fault=cut after commit 1"
	const function = "do CREATE FUNCTION pay() RETURNS void LANGUAGE sql AS 'INSERT INTO kept VALUES (1)'"
	// After the run without faults, the first run of each seed waits for the other's, and then fails.
	interfere := "cd " + run.Quote(t.TempDir()) + "; if ! mkdir baseline && mkdir $SIMULATE_SEED; then until [ -d 1 -a -d 2 ]; do sleep 0.01; done; echo FAIL: shared; exit 1; fi; "
	server := startServer(t)
	for _, c := range []struct {
		name, command string
		flags         []string
		code          int
		want          string
	}{
		{"duplicate", script("retry " + increment), []string{lost, "-findings"}, run.ExitSafety, "committed twice: UPDATE kept"},
		{"function", script("retry SELECT pay()"), []string{lost, "-findings", "-setup", script(function)}, run.ExitSafety, "inserted further rows"},
		{"retry", script("retry "+increment, "assert SELECT n = 2 FROM kept"), []string{"-fault=error 40001 before commit 1", "-always=SELECT n < 3 FROM kept", "-details"}, run.ExitOK, "-upstream cannot replay a run exactly"},
		{"inside a batch", script("retry BEGIN; "+increment+"; COMMIT; SELECT 1", "assert SELECT n = 2 FROM kept"), []string{"-fault=cut before commit 1"}, run.ExitOK, ": ok"},
		{"state inside a batch", script("do BEGIN; " + increment + "; COMMIT; DELETE FROM kept"), []string{"-always=SELECT n < 2 FROM kept"}, run.ExitSafety, "does not pass even without faults"},
		{"whole query", script("do " + increment + "; SELECT current_query()"), []string{"-fault=cut before commit 1"}, run.ExitVacuous, "because it calls current_query"},
		{"always", script("retry "+increment, "do DELETE FROM kept"), []string{lost, "-accept=twice", "-always=SELECT n < 3 FROM kept"}, run.ExitSafety, "an invariant is broken"},
		{"row without columns", script("do " + increment), []string{"-always=SELECT FROM kept WHERE n > 1"}, run.ExitSafety, "returned ()"},
		{"idle invariant", script(createTable, "do DELETE FROM t"), []string{"-always=SELECT n < 3 FROM kept"}, run.ExitVacuous, "no commit changed the tables"},
		{"wrong invariant", script("do " + increment), []string{"-always=SELECT false FROM missing"}, run.ExitUnknown, "never evaluated"},
		{"check", script("do " + increment), []string{"-isolation=serializable", "-check", script("assert SELECT current_setting('transaction_isolation') <> 'serializable'")}, run.ExitSafety, "-check failed"},
		{"role", "echo " + serverPassword + "; " + script("do CREATE ROLE other"), nil, run.ExitSafety, "refused CREATE ROLE"},
		{"signal", script("assert SELECT count(pg_cancel_backend(pid)) = 0 FROM pg_stat_activity WHERE datname LIKE 'postgres'"), []string{"-each-commit"}, run.ExitVacuous, "0 commits"},
		{"parallel runs", interfere + script("retry UPDATE kept SET n = 2"), []string{"-each-commit"}, run.ExitOK, "use -jobs 1: shared"},
		{"no connection", "true", nil, run.ExitVacuous, "never connected to its copy"},
		{"two servers", "true", []string{"-upstream=password=" + serverPassword}, run.ExitUsage, "given twice"},
		{"pace", "true", []string{"-pace=fast"}, run.ExitUsage, "-pace needs the simulated database"},
		{"crash", "true", []string{"-faults=cut,crash"}, run.ExitUsage, "crash needs the simulated database"},
	} {
		t.Run(c.name, func(t *testing.T) {
			code, printed := server.exec(t, c.command, c.flags...)
			expect(t, code, c.code, printed, c.want)
		})
	}
}
