package inject

import (
	"fmt"
	"strings"
	"testing"

	"simulacrum/db/sql/conn"
	"simulacrum/nemesis/faultspec"
	"simulacrum/sim"
)

func requestOf(sql string) (r Request) {
	for text := range strings.SplitSeq(sql, "; ") {
		ddl := strings.HasPrefix(text, "CREATE")
		r.Statements = append(r.Statements, conn.NewStatement(text, nil, nil, ddl, !ddl))
	}
	return r
}

func TestCommitsWithDDLAndRowsAreCounted(t *testing.T) {
	f := New(nil, nil, nil)
	c := f.Count(faultspec.Filter{WithoutDDL: true})
	for _, sql := range []string{"CREATE TABLE t (); SELECT 1", "DELETE FROM t", "CREATE TABLE u (); DELETE FROM t"} {
		f.Reach(faultspec.AfterCommit, requestOf(sql))
	}
	if c.Commits != 1 || c.SkippedForDDL != 1 {
		t.Errorf("got %+v", c)
	}
}

func TestIncidentalDDLGetsFaults(t *testing.T) {
	f := New(nil, nil, nil)
	filter := faultspec.Filter{WithoutDDL: true}
	c := f.Count(filter)
	ensure := requestOf("CREATE TABLE IF NOT EXISTS t (); DELETE FROM t")
	f.Reach(faultspec.AfterCommit, ensure)
	ensure.KeptSchema = true
	f.Reach(faultspec.AfterCommit, ensure)
	f.Reach(faultspec.AfterCommit, requestOf("CREATE TEMP TABLE u (); DELETE FROM t"))
	fault := c.Named(faultspec.Spec{Point: faultspec.AfterCommit, N: 1, Filter: filter})
	if c.Commits != 2 || fault.N != 2 || fault.Filter.WithoutDDL {
		t.Errorf("got %d commits, and the fault %v", c.Commits, fault)
	}
}

// send reports statements as a gateway does that answers each. One that starts with ! is sent in an
// aborted block.
func send(f *Faults, script string) {
	var open []conn.Statement
	for text := range strings.SplitSeq(script, "; ") {
		text, aborted := strings.CutPrefix(text, "!")
		s := conn.NewStatement(text, nil, nil, false, strings.HasPrefix(text, "UPDATE") || strings.HasPrefix(text, "SELECT"))
		f.BeforeStatement(1, s, aborted)
		switch {
		case s.IsDML():
			open = append(open, s)
			f.Reach(faultspec.BeforeResponse, Request{Conn: 1, Statements: []conn.Statement{s}})
		case text == "BEGIN":
			open = nil
		case strings.HasPrefix(text, "COMMIT") && !aborted:
			f.Reach(faultspec.AfterCommit, Request{Conn: 1, Statements: open, IsCommit: true})
		}
	}
}

func countsOf(script string) *Counts {
	f := New(func() sim.Time { return 1 }, nil, nil)
	c := f.Count(faultspec.Filter{})
	send(f, script)
	return c
}

const update = "UPDATE t SET n = 1; "

func TestStatementCuts(t *testing.T) {
	for script, want := range map[string]string{
		"SELECT 1; BEGIN; " + update + "COMMIT; SELECT 1":                   "2 2",
		"BEGIN; " + update + update + update + "COMMIT":                     "1 1 2 2",
		"BEGIN; " + update + "COMMIT; BEGIN; " + update + "COMMIT":          "1 1",
		"BEGIN; SELECT 1; ROLLBACK; BEGIN; " + update + "COMMIT":            "2 2",
		"BEGIN; " + update + "COMMIT AND CHAIN; UPDATE u SET n = 1; COMMIT": "1 1 2 2",
	} {
		var got []string
		for _, f := range countsOf(script).StatementCuts() {
			got = append(got, fmt.Sprint(f.N))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got cuts at %v, want %s", script, got, want)
		}
	}
}

func TestSwallowed(t *testing.T) {
	const commits, swallows = "BEGIN; " + update + "COMMIT", "BEGIN; " + update + "!COMMIT"
	for _, c := range []struct {
		script, baseline string
		want             bool
	}{
		{swallows, commits, true},
		{swallows + "; " + commits, commits, false},
		{swallows, swallows, false},
		{"BEGIN; " + update + "!ROLLBACK", commits, false},
		{"BEGIN; SELECT n FROM t; !COMMIT", commits, false},
	} {
		if got := countsOf(c.script).Swallowed(countsOf(c.baseline)); (got != "") != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestCutBeforeTheResponseToACommitIsOneAfterIt(t *testing.T) {
	f := New(func() sim.Time { return 1 }, nil, func(*Injection, uint64) {})
	f.Arm(faultspec.Spec{Action: faultspec.Cut, Point: faultspec.BeforeResponse, N: 1})
	r := requestOf("DELETE FROM t")
	r.IsCommit = true
	f.Reach(faultspec.BeforeResponse, r)
	if got := f.Injections()[0].Named(); got.Point != faultspec.AfterCommit {
		t.Errorf("got %v", got)
	}
}
