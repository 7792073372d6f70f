package sqltest

import (
	"slices"
	"testing"

	"simulacrum/cluster"
	"simulacrum/db/hlc"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/plan"
)

// indexObserver collects the names of the indexes of all published tables.
type indexObserver struct{ names []string }

func (*indexObserver) Committed(string, hlc.Timestamp, []plan.Version, []plan.Version) {}

func (*indexObserver) BackfillBegan(hlc.Timestamp, plan.Version) {}

func (o *indexObserver) Published(t *catalog.Table) {
	for i := range t.Indexes {
		o.names = append(o.names, t.Indexes[i].Name)
	}
}

func TestObserverSeesNoTableThatWasRolledBack(t *testing.T) {
	observer := &indexObserver{}
	u := upgradeTest{startCluster(t, cluster.Config{Topology: cluster.Uniform([]string{"us-east"}, 1, 1, 1), Schema: observer}, nil)}
	u.want(0, "CREATE TABLE t (k INT PRIMARY KEY, v INT)", "[]")
	u.want(0, "BEGIN; CREATE INDEX kept ON t (v); SAVEPOINT s; CREATE INDEX undone ON t (v, k); ROLLBACK TO s; COMMIT", "[]")
	if !slices.Contains(observer.names, "kept") || slices.Contains(observer.names, "undone") {
		t.Errorf("the published tables have the indexes %q", observer.names)
	}
}
