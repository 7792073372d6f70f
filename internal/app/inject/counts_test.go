package inject

import (
	"strings"
	"testing"

	"simulacrum/db/sql/conn"
	"simulacrum/scenarios/outside"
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
	c := f.Count(outside.Filter{WithoutDDL: true})
	for _, sql := range []string{"CREATE TABLE t (); SELECT 1", "DELETE FROM t", "CREATE TABLE u (); DELETE FROM t"} {
		f.Reach(outside.AfterCommit, requestOf(sql))
	}
	if c.Commits != 1 || c.SkippedForDDL != 1 {
		t.Errorf("got %+v", c)
	}
}

func TestIncidentalDDLGetsFaults(t *testing.T) {
	f := New(nil, nil, nil)
	filter := outside.Filter{WithoutDDL: true}
	c := f.Count(filter)
	ensure := requestOf("CREATE TABLE IF NOT EXISTS t (); DELETE FROM t")
	f.Reach(outside.AfterCommit, ensure)
	ensure.KeptSchema = true
	f.Reach(outside.AfterCommit, ensure)
	f.Reach(outside.AfterCommit, requestOf("CREATE TEMP TABLE u (); DELETE FROM t"))
	fault := c.Named(outside.FaultSpec{Point: outside.AfterCommit, N: 1, Filter: filter})
	if c.Commits != 2 || fault.N != 2 || fault.Filter.WithoutDDL {
		t.Errorf("got %d commits, and the fault %v", c.Commits, fault)
	}
}
