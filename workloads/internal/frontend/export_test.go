package frontend

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
	"strings"

	"simulacrum/workloads/sessions"
)

// Exercises returns the names of the exercises.
func Exercises() (names []string) {
	for _, e := range testedExercises() {
		names = append(names, e.name)
	}
	return names
}

// Trial is a trial for tests.
type Trial struct{ trial }

func NewTrial(seed uint64) *Trial {
	shared := &environment{grammar: NewGrammar(), pause: func(string) bool { return true }}
	return &Trial{trial{Rand: rand.New(rand.NewPCG(seed, 0)), environment: shared, database: "d1"}}
}

// Run runs exercise i.
func (t *Trial) Run(server sessions.Server, i int) {
	t.server = server
	t.run(testedExercises()[i])
}

func (t *Trial) Result() (checked int, mismatch string, fault error) {
	return t.checked, t.mismatch, t.fault
}

// Requests returns all requests, one on each line.
func (t *Trial) Requests() string { return strings.Join(t.log, "\n") }

func (t *Trial) LastRequest() string { return t.log[len(t.log)-1] }

// testedExercises adds exercises for cases that a trial seldom draws.
func testedExercises() []exercise {
	return append(exercises(), exercise{"every-cluster-setting", func(t *trial) {
		other := t.connect("root", t.database)
		for _, s := range t.root.exec("SHOW CLUSTER SETTINGS").Texts() {
			t.clusterSetting(other, s)
		}
	}}, exercise{"extreme-intervals", (*trial).extremeIntervals}, exercise{"errors-after-long-names", (*trial).errorsAfterLongNames},
		exercise{"view-of-the-view", (*trial).viewOfTheView})
}

// viewOfTheView recreates a table after a statement that depends on the fixture's view.
func (t *trial) viewOfTheView() {
	t.root.exec(fixture)
	for _, kind := range []string{"VIEW", "MATERIALIZED VIEW"} {
		for _, table := range []string{"t", "u"} {
			t.root.exec("BEGIN; CREATE " + kind + " n AS TABLE v")
			t.checkRecreation(table)
			t.root.exec("ROLLBACK")
		}
	}
}

// errorsAfterLongNames damages a statement that grows when its column is renamed, so that most errors
// lie beyond the length of the original text.
func (t *trial) errorsAfterLongNames() {
	t.names.Containing("k")
	t.root.exec("CREATE TABLE t (k INT, b INT); INSERT INTO t VALUES (1, 1), (2, 2), (3, 3)")
	t.repeat(20, func() { t.runDamaged("SELECT " + strings.Repeat("k, ", 30) + "k FROM t WHERE") })
}

// extremeIntervals sends each combination of extreme fields, in each style.
func (t *trial) extremeIntervals() {
	counts := []int32{math.MinInt32, 0, math.MaxInt32}
	for _, style := range []string{"postgres", "postgres_verbose", "sql_standard", "iso_8601"} {
		t.root.exec("SET intervalstyle = " + style)
		for _, micros := range []int64{math.MinInt64, 0, math.MaxInt64} {
			for _, days := range counts {
				for _, months := range counts {
					value := binary.BigEndian.AppendUint64(nil, uint64(micros))
					value = binary.BigEndian.AppendUint32(value, uint32(days))
					t.checkDamaged("$1::interval", nil, binary.BigEndian.AppendUint32(value, uint32(months)))
				}
			}
		}
	}
}
