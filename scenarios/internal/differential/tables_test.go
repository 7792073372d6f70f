package differential

import (
	"slices"
	"testing"

	"simulacrum/internal/base/lists"
	"simulacrum/scenarios/internal/corpus"
)

func TestKeepsConstraints(t *testing.T) {
	const function, veto = "CREATE FUNCTION f(int) RETURNS bool RETURN true", "CREATE TRIGGER v BEFORE DELETE ON c FOR EACH ROW EXECUTE FUNCTION g()"
	for _, tc := range []struct {
		script []string
		want   bool
	}{
		{[]string{function, veto, "CREATE TABLE c (k int REFERENCES p CHECK (k > 0))", "SELECT f(1), random()"}, true},
		{[]string{function, "ALTER TABLE c ADD CHECK (f(k))"}, false},
		{[]string{"CREATE TABLE c (d date CHECK (d < current_date))"}, false},
		{[]string{"CREATE TABLE c (k int REFERENCES p ON DELETE CASCADE)", veto}, false},
		{[]string{"ALTER TABLE c DISABLE TRIGGER ALL"}, false},
		{[]string{"SET session_replication_role = replica"}, false},
	} {
		if got := keepsConstraints(lists.Map(tc.script, corpus.Parse)); got != tc.want {
			t.Errorf("%q: got %v", tc.script, got)
		}
	}
}

func TestCanBeQueried(t *testing.T) {
	const exclude, boxes = "ALTER TABLE c ADD EXCLUDE ((k::citext) WITH =)", "CREATE TABLE c (b box[])"
	for _, tc := range []struct {
		script []string
		want   bool
	}{
		{[]string{"CREATE EXTENSION citext", exclude}, true},
		{[]string{exclude}, false},
		{[]string{boxes}, true},
		{[]string{boxes, "ALTER TABLE c ADD UNIQUE (b)"}, false},
	} {
		if got := canBeQueried(lists.Map(tc.script, corpus.Parse)); got != tc.want {
			t.Errorf("%q: got %v", tc.script, got)
		}
	}
}

// TestClaimNeedsOverlap checks that only units that were running can be the cause of an error.
func TestClaimNeedsOverlap(t *testing.T) {
	own := &unit{signals: true, changesSchema: true}
	e := &Episode{units: []*unit{own, {signals: true, end: 99}, {changesSchema: true, end: 100}}}
	if c := e.claim(own, 100); c.Signaled || !c.BesideSchemaChange {
		t.Errorf("got %+v, want only a schema change", c)
	}
	e.units = append(e.units, &unit{signals: true})
	if c := e.claim(own, 101); !c.Signaled || c.BesideSchemaChange {
		t.Errorf("got %+v, want only a signal", c)
	}
}

func TestOnlyRoutinesLetAQueryUpdate(t *testing.T) {
	query, routine := corpus.Parse("TABLE v"), corpus.Parse("CREATE FUNCTION f() RETURNS int LANGUAGE sql AS 'UPDATE t SET k = 1 RETURNING k'")
	if mayUpdate(query, nil) || !mayUpdate(query, []*corpus.Statement{routine}) || !mayUpdate(corpus.Parse("DELETE FROM t"), nil) {
		t.Error("want an update from a write, and from a query only after CREATE FUNCTION")
	}
}

// TestTypesHaveValues fails for a new type whose functions the corpus cannot call.
func TestTypesHaveValues(t *testing.T) {
	c, err := LoadCorpus()
	if err != nil {
		t.Fatal(err)
	}
	needObjects := []string{"anyenum", "record", "regclass", "regdictionary"}
	for _, name := range c.ValuelessTypes() {
		if !slices.Contains(needObjects, name) {
			t.Errorf("examples/values.sql has no values of the type %s", name)
		}
	}
}
