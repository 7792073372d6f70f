//go:build unix

package exec

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"simulacrum/internal/host/source"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/dbtest"
	"simulacrum/simtest/run"
)

// mode is a way to test the application of a twin. always is an invariant, or "".
type mode struct {
	name string
	run  func(t *testing.T, application, always string) (code int, printed string)
}

// twinSchema loads its rows one by one, so that an invariant may not hold in between.
var twinSchema = []string{
	"CREATE TABLE t (id int PRIMARY KEY, n int, title text); CREATE TABLE names (name int); CREATE TABLE docs (id int PRIMARY KEY, d jsonb);" +
		"CREATE VIEW v AS SELECT id, n AS total FROM t;" +
		"CREATE FUNCTION put(x int) RETURNS void LANGUAGE sql AS 'UPDATE t SET n = x WHERE id = 0';" +
		"CREATE FUNCTION bump(x int) RETURNS void LANGUAGE sql AS 'UPDATE t SET n = n + x WHERE id = 0';" +
		"CREATE FUNCTION get(i int) RETURNS int STABLE LANGUAGE sql AS 'SELECT n FROM t WHERE id = i'",
	"INSERT INTO t VALUES (0, 1, 'a')",
	`INSERT INTO t VALUES (1, 1, 'b'); INSERT INTO docs VALUES (0, '{"a": 1}')`,
}

// database runs a shell command as the suite of simulate exec.
type database struct {
	name string
	exec func(t *testing.T, command string, flags ...string) (code int, printed string)
}

var (
	simulated = database{"simulated", func(t *testing.T, command string, flags ...string) (int, string) {
		return execOnOneNode(t, t.TempDir(), command, append(flags, "-isolation=read-committed")...)
	}}
	onServer = database{"upstream", func(t *testing.T, command string, flags ...string) (int, string) {
		return startServer(t).exec(t, command, flags...)
	}}
)

// execMode is a mode of simulate exec, on either database.
type execMode struct {
	name    string
	flags   []string
	command func(t *testing.T, application string) string
}

func (m execMode) on(db database) mode {
	return mode{m.name + " " + db.name, func(t *testing.T, application, always string) (int, string) {
		var steps []string
		for _, sql := range twinSchema {
			steps = append(steps, "do "+sql)
		}
		flags := append([]string{"-findings", "-setup", script(steps...)}, m.flags...)
		if always != "" {
			flags = append(flags, "-always", always)
		}
		return db.exec(t, m.command(t, application), flags...)
	}}
}

// onBoth returns a mode of exec on both databases, and the others.
func onBoth(m execMode, others ...mode) []mode {
	return append([]mode{m.on(simulated), m.on(onServer)}, others...)
}

// suiteWith returns the mode for an application that is a shell command.
func suiteWith(name string, flags ...string) execMode {
	return execMode{name, flags, func(_ *testing.T, command string) string { return command }}
}

// twoRequests returns the command that starts the second request when the first is held, or has ended.
func twoRequests(first, second string) string {
	return "testsuite requests " + run.Quote("*"+strings.ReplaceAll(first, "; ", "; *")) + " " + run.Quote(second)
}

func lockRows(first, second int) string {
	return fmt.Sprintf("UPDATE t SET n = n + 1 WHERE id = %d; UPDATE t SET n = n - 1 WHERE id = %d; COMMIT", first, second)
}

func twice(_ *testing.T, request string) string { return twoRequests(request, request) }

var (
	eachCommit = suiteWith("each commit", "-each-commit")
	eachRace   = execMode{"each race", []string{"-each-race"}, twice}
	underHolds = execMode{"holds", []string{"-fault=hold connections"}, twice}
	// replayed has the seed of the replay, and one in which a hold meets nobody.
	replayed = execMode{"replay", []string{"-each-race", "-hold=50ms", "-seeds=2-3"}, func(_ *testing.T, request string) string {
		return "testsuite requests " + run.Quote(request)
	}}
)

// returnsValue matches the statements of a request whose result becomes $.
var returnsValue = regexp.MustCompile(`^SELECT (n\b|\S+ AS n )|RETURNING n$`)

// twinScenario starts the script twice, far enough apart that only a hold makes the runs overlap.
const twinScenario = `name = "twin"
duration = "9s"
isolation = "read-committed"
races = { search = true, hold = "500ms" }
checks = { invariants = false, always = [%s] }
faults = { from = "0s", to = "8s" }
topology = { ranges = 1, replicas = 1, region = [{ name = "here", zones = ["a"], nodes = 1, clients = 2 }] }
[workload]
name = "pgbench"
[workload.pgbench]
schema-text = %q
schedule = ["T+6s c1 seed=1 a.sql", "T+6.2s c2 seed=2 a.sql"]
script = [{ file = "a.sql", text = %q }]
`

// inScenario runs a request as a script of pgbench.
var inScenario = mode{"scenario", func(t *testing.T, request, always string) (int, string) {
	var text strings.Builder
	for sql := range strings.SplitSeq(request, "; ") {
		if strings.Contains(sql, "$+") {
			text.WriteString("\\set next :n + 1\n")
		}
		text.WriteString(strings.NewReplacer("$+", ":next", "$", ":n", "#", ":client_id").Replace(sql))
		if returnsValue.MatchString(sql) {
			text.WriteString(" \\gset\n")
		} else {
			text.WriteString(";\n")
		}
	}
	if always != "" {
		always = strconv.Quote(always)
	}
	file := filepath.Join(t.TempDir(), "twin.toml")
	writeFile(t, file, fmt.Sprintf(twinScenario, always, strings.Join(twinSchema, ";\n")+";", &text))
	return runScenario(t, file)
}}

func runScenario(t *testing.T, file string) (code int, printed string) {
	r, err := runner.Scenarios{}.Run(run.Request{Scenario: file, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range r.Verdicts {
		if v.Exit() != run.ExitOK {
			printed += fmt.Sprintf("%s: %s\n%s\n", v.Check, v.Summary, strings.Join(v.Details, "\n"))
		}
	}
	return r.Exit, printed + strings.Join(r.Warnings, "\n")
}

// The variables by which inDBTest passes its arguments to TestTwinInDBTest.
const requestVariable, alwaysVariable = "EXEC_TEST_REQUEST", "EXEC_TEST_ALWAYS"

// inDBTest runs a request in a Go test. That needs a process of its own, since it may fail.
var inDBTest = mode{"dbtest", func(t *testing.T, request, always string) (int, string) {
	cmd := osexec.Command(os.Args[0], "-test.run=^TestTwinInDBTest$")
	cmd.Env = append(os.Environ(), requestVariable+"="+request, alwaysVariable+"="+always)
	return runProcess(t, cmd)
}}

func TestTwinInDBTest(t *testing.T) {
	request := os.Getenv(requestVariable)
	if request == "" {
		t.Skip("TestBugsFailAndTheirTwinsPass runs it")
	}
	config := dbtest.Config{Isolation: "read-committed", Setup: func(db *sql.DB) error {
		_, err := db.Exec(strings.Join(twinSchema, "; "))
		return err
	}}
	if always := os.Getenv(alwaysVariable); always != "" {
		config.Always = []string{always}
	}
	dbtest.Run(t, config, func(t *testing.T, c *dbtest.Cluster) {
		send := func(number string) {
			conn, err := c.Pool("us-east").Acquire(t.Context())
			if err != nil {
				t.Error(err)
				return
			}
			defer conn.Release()
			last := ""
			for sql := range strings.SplitSeq(request, "; ") {
				n, _ := strconv.Atoi(last) // only numbers are used with $+
				text := strings.NewReplacer("$+", strconv.Itoa(n+1), "$", last, "#", number).Replace(sql)
				r := conn.Conn().PgConn().ExecParams(t.Context(), text, nil, nil, nil, nil).Read()
				if r.Err != nil {
					t.Error(r.Err)
				} else if returnsValue.MatchString(sql) {
					last = string(r.Rows[0][0])
				}
			}
		}
		c.Concurrently(t, func() { send("0") }, func() { send("1") })
	})
}

func runProcess(t *testing.T, cmd *osexec.Cmd) (code int, printed string) {
	cmd.Env = append(cmd.Environ(), "TMPDIR="+t.TempDir())
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), string(out)
}

func writeFile(t *testing.T, name, text string) {
	if err := os.WriteFile(name, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
}

const examples = "../../../../examples/"

// editedCopy copies the files of a folder, and applies an edit "OLD => NEW" to one of them, unless that
// is "". It returns the copy of that file.
func editedCopy(t *testing.T, folder, file, edit string) string {
	dir := t.TempDir()
	names, _ := filepath.Glob(filepath.Join(folder, "*.*"))
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		old, changed, _ := strings.Cut(edit, " => ")
		if filepath.Base(name) != file {
			old, changed = "", ""
		} else if !strings.Contains(string(text), old) {
			t.Fatalf("%s lacks %q", name, old)
		}
		writeFile(t, filepath.Join(dir, filepath.Base(name)), strings.Replace(string(text), old, changed, 1))
	}
	return filepath.Join(dir, file)
}

func editedScenario(folder, file string) mode {
	return mode{"scenario", func(t *testing.T, edit, _ string) (int, string) {
		return runScenario(t, editedCopy(t, folder, file, edit))
	}}
}

func absolute(t *testing.T, path string) string {
	path, err := filepath.Abs(path)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// goTest runs the tests of an example.
func goTest(t *testing.T, example string, args ...string) (int, string) {
	if err := source.DeclareInputs(examples + example); err != nil {
		t.Fatal(err)
	}
	args = slices.DeleteFunc(args, func(arg string) bool { return arg == "" })
	return runProcess(t, osexec.Command("go", append([]string{"test", examples + example, "-count=1"}, args...)...))
}

var shopExample = mode{"dbtest", func(t *testing.T, flag, _ string) (int, string) {
	return goTest(t, "property", "-run=^TestShop$", "-rapid.seed=1000000", "-rapid.checks=100", "-rapid.nofailfile", "-rapid.shrinktime=0s", flag)
}}

var transferExample = mode{"live", func(t *testing.T, edit, _ string) (int, string) {
	edited := editedCopy(t, examples+"transfer", "transfer.go", edit)
	overlay, err := json.Marshal(struct{ Replace map[string]string }{map[string]string{absolute(t, examples+"transfer/transfer.go"): edited}})
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, edited+".json", string(overlay))
	return goTest(t, "transfer", "-overlay", edited+".json", "-run=^TestLostAnswers$")
}}

var nodeExample = execMode{"each commit", []string{"-each-commit"}, func(t *testing.T, edit string) string {
	modules := absolute(t, examples+"node/node_modules")
	if _, err := os.Stat(modules); err != nil {
		t.Skip("the driver is not there: npm install --prefix examples/node")
	}
	dir := filepath.Dir(editedCopy(t, examples+"node", "transfer.js", edit))
	if err := os.Symlink(modules, filepath.Join(dir, "node_modules")); err != nil {
		t.Fatal(err)
	}
	return "cd " + run.Quote(dir) + " && npm test"
}}

var paymentsExample = mode{"guests", func(t *testing.T, edit, _ string) (int, string) {
	file := editedCopy(t, examples+"payments", "payments.toml", edit)
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, file, strings.ReplaceAll(string(text), `package = "."`, "package = "+strconv.Quote(absolute(t, examples+"payments"))))
	simulate := filepath.Join(t.TempDir(), "simulate")
	if err := source.BuildCommand("../..", ".", simulate); err != nil {
		t.Fatal(err)
	}
	return runProcess(t, osexec.Command(simulate, "-scenario", file, "-seeds", "1-20", "-out", t.TempDir()))
}}
