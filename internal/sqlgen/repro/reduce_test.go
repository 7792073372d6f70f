package repro

import (
	"slices"
	"strings"
	"testing"
)

// faultyDB accepts any statement about a table that exists. Its query returns a duplicate if the
// rule Faulty is on, the table t has the row 7, and the cluster has the knob sql.small.
type faultyDB struct {
	cluster  Cluster
	executed string
	rulesOff string
}

func (d *faultyDB) Close() {}

func (d *faultyDB) Exec(sql string) Result {
	switch {
	case strings.HasPrefix(sql, setRulesOff):
		d.rulesOff = sql
	case strings.HasPrefix(sql, "EXPLAIN"):
		return rowsOf(map[bool]string{true: "plain", false: "clever"}[strings.Contains(d.rulesOff, "Faulty")])
	case sql == "SELECT k FROM t":
		if strings.Contains(d.executed, "7") && !strings.Contains(d.rulesOff, "Faulty") && slices.Contains(d.cluster.Knobs, Knob{"sql.small", "1"}) {
			return rowsOf("7 7")
		}
		return rowsOf("7")
	case strings.HasPrefix(sql, "CREATE TABLE "):
		d.executed += sql
	case !strings.Contains(d.executed, "CREATE TABLE "+strings.Fields(sql + " . .")[2]+" (k"), !strings.Contains(sql, "k"):
		return Result{Code: "42P01"}
	default:
		d.executed += sql
	}
	return Result{}
}

// distinctKeys fails if the query returns a duplicate.
type distinctKeys struct{ depends Dependency }

func (distinctKeys) Simplify(func(Probe) (bool, bool)) {}

func (p distinctKeys) Run(s Session, _ []string) *Failure {
	if len(s.Exec("SELECT k FROM t").Rows) < 2 {
		return nil
	}
	steps := []Step{{"SELECT unused", "unused"}, {"SELECT k FROM t", "keys"}, {"ROLLBACK", ""}}
	return &Failure{Kind: "duplicate", Steps: steps, Assertion: "keys = distinct(keys)", Depends: p.depends}
}

func reduceFaulty(t *testing.T, p Probe, knobs ...Knob) *Reduction {
	t.Helper()
	rd := Reducer{Open: func(c Cluster) (Session, error) {
		if strings.Contains(c.Gateway, "/") {
			t.Errorf("there is no node %s", c.Gateway)
		}
		return &faultyDB{cluster: c}, nil
	}, Rules: []string{"Sound", "Faulty"}, HasTime: func() bool { return true }}
	setup := []string{
		"CREATE TABLE other (k INT)", "CREATE TABLE t (k INT, v INT, UNIQUE (v))", "INSERT INTO other (k) VALUES (1)",
		"ALTER TABLE t ADD UNIQUE (k)", "INSERT INTO missing (k) VALUES (2)", "INSERT INTO t (k, v) VALUES (6, 1), (7, 2), (8, 3)",
	}
	r, err := rd.Reduce(Case{Kind: "duplicate", Gateway: "n2/1", Setups: [][]string{setup}, Probe: p}, Cluster{Regions: []Region{{"east", 3}}, Knobs: knobs})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestReduce(t *testing.T) {
	r := reduceFaulty(t, distinctKeys{}, Knob{"raft.any", "2"}, Knob{"sql.other", "3"}, Knob{"sql.small", "1"})
	const want = `.cluster east:1
.knob sql.small 1
.tolerate 21 22 23

CREATE TABLE t (k INT);
INSERT INTO t (k) VALUES (7);

SELECT k FROM t;
.result r1
.assert r1 = distinct(r1)
`
	if got := r.Script.String(); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	if plans := []Plan{{"r1", "", "clever"}, {"r1", "Faulty", "plain"}}; !slices.Equal(r.Rules, []string{"Faulty"}) || !slices.Equal(r.Plans, plans) {
		t.Errorf("rules %v and plans %v, want Faulty and %v", r.Rules, r.Plans, plans)
	}
}

// Without its constraints, the script would also fail on a correct database.
func TestReduceKeepsConstraintsThatAreAsserted(t *testing.T) {
	got := reduceFaulty(t, distinctKeys{OnConstraints}, Knob{"sql.small", "1"}).Script.Setup
	want := []string{"CREATE TABLE t (k INT, v INT, UNIQUE (v))", "ALTER TABLE t ADD UNIQUE (k)", "INSERT INTO t (k) VALUES (7)"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestReduceWithoutReproduction(t *testing.T) {
	if r := reduceFaulty(t, distinctKeys{}); r != nil {
		t.Errorf("got the script\n%s", r.Script)
	}
}
