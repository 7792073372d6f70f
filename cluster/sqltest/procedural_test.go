package sqltest_test

import (
	"flag"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"simulacrum/cluster/replaydb"
	"simulacrum/cluster/sqltest"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/sqlgen/procedural"
	"simulacrum/internal/sqlgen/serial"
)

var routineSeeds = flag.Int("routine-seeds", soak.Size(1, 2), "compare generated routines with PostgreSQL for this many seeds, from -seed on")

// sessionPair runs each statement on this database and on PostgreSQL.
type sessionPair struct {
	t                *testing.T
	ours, theirs     serial.Session
	compared, failed int
	script           []string // the statements that have succeeded
	inTxn            bool
	// anyDefinitionError accepts any error of class 42 for DDL that PostgreSQL calls invalid or
	// unsupported, because it may be so in several ways.
	anyDefinitionError bool
}

// exec reports whether a statement succeeded on both. A difference ends the test, unless the caller
// can roll the statement back.
func (p *sessionPair) exec(sql string) bool {
	got, err := p.ours.Exec(sql)
	if err != nil {
		p.t.Fatal(err)
	}
	want, err := p.theirs.Exec(sql)
	if err != nil {
		p.t.Fatal(err)
	}
	if want.Code == serial.CodeInternal && got.Code != serial.CodeInternal && p.inTxn {
		return false // PostgreSQL has no answer to compare with
	}
	// A statement may meet several violated constraints in any order.
	violations := strings.HasPrefix(got.Code, "23") && strings.HasPrefix(want.Code, "23")
	invalid := p.anyDefinitionError && (strings.HasPrefix(sql, "CREATE") || strings.HasPrefix(sql, "ALTER")) &&
		strings.HasPrefix(got.Code, "42") && (strings.HasPrefix(want.Code, "42") || want.Code == "0A000")
	if got.Code != want.Code && !violations && !invalid || !got.Failed() && (got.Changed != want.Changed || !slices.EqualFunc(got.Rows, want.Rows, slices.Equal)) {
		p.t.Errorf("after:\n%s;\nstatement: %s\ngot: %s %q\nPostgreSQL: %s %q", strings.Join(p.script, ";\n"), sql, got.Code+" "+got.Message, got.Rows, want.Code+" "+want.Message, want.Rows)
		if !p.inTxn {
			p.t.FailNow()
		}
		return false
	}
	return !got.Failed()
}

func (p *sessionPair) statement(sql string) bool {
	p.compared++
	if !p.exec(sql) {
		p.failed++
		return false
	}
	p.script = append(p.script, sql)
	return true
}

// transaction runs statements in a transaction that continues after their errors.
func (p *sessionPair) transaction(statements []string) {
	before := len(p.script)
	p.inTxn = p.statement("BEGIN")
	for _, sql := range statements {
		if p.exec("SAVEPOINT s"); !p.statement(sql) {
			p.exec("ROLLBACK TO s")
		}
	}
	if p.inTxn = false; !p.statement("COMMIT") {
		p.script = p.script[:before]
	}
}

func openReference(t *testing.T, ref *serial.Reference) serial.Session {
	s, err := ref.Open()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

// TestGeneratedRoutinesAsPostgreSQL compares the statements of package procedural with PostgreSQL.
func TestGeneratedRoutinesAsPostgreSQL(t *testing.T) {
	soak.Slow(t)
	pg, err := replaydb.Postgres(postgres.Start(t).ConnString())
	if err != nil {
		t.Fatal(err)
	}
	g := procedural.New(true)
	for i := range uint64(*routineSeeds) {
		seed := *firstSeed + i
		t.Run("seed "+strconv.FormatUint(seed, 10), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			g.DrawNames(seed)
			p := &sessionPair{t: t, ours: openReference(t, replaydb.Reference(true)), theirs: openReference(t, pg)}
			if p.transaction(g.Setup(r)); p.failed > 0 {
				t.Fatalf("%d statements of the set-up failed", p.failed)
			}
			for range soak.Size(4, 12) {
				for range 3 {
					p.statement(g.Autocommit(r))
					p.transaction(g.Transaction(r))
				}
				p.transaction(g.Audit(r))
				p.transaction(g.SchemaChange(r))
			}
			if t.Logf("%d statements agree, of which %d fail", p.compared, p.failed); 2*p.failed > p.compared {
				t.Error("most statements failed")
			}
		})
	}
}

// TestRetryKeepsConstraintModes checks that SET CONSTRAINTS stays in force when the gateway restarts
// a transaction that has not read any data yet.
func TestRetryKeepsConstraintModes(t *testing.T) {
	g := openGateway(t, sqltest.New(t, 1), 0, "")
	g.expect(t, "CREATE TABLE t (k int UNIQUE DEFERRABLE)", "")
	const retried = "DO $$ BEGIN PERFORM crdb_internal.force_retry('5ms'); END $$"
	for _, between := range []string{retried, retried + "; ROLLBACK TO s"} {
		g.expect(t, "BEGIN; SET CONSTRAINTS ALL DEFERRED; SAVEPOINT s", "")
		node := g.w.Cluster.Nodes()[0].Server()
		before := node.Counters().Txns.RolledBack
		g.expect(t, between, "")
		if node.Counters().Txns.RolledBack == before {
			t.Errorf("%s was not retried", between)
		}
		g.expect(t, "INSERT INTO t VALUES (1), (1)", "")
		g.expect(t, "COMMIT", "error 23505")
	}
}
