package corpus

import (
	"math/rand/v2"
	"testing"

	"simulacrum/internal/sqlgen/wire"
)

func TestTourHasEveryExample(t *testing.T) {
	c, err := Load(nil)
	if err != nil {
		t.Fatal(err)
	}
	const first = 1234 // any range of numbers must do
	visited := map[*Statement]bool{}
	for n := range uint64(len(c.tour)) {
		for _, s := range c.TourGenerator(first+n, 0, "e1").passage {
			visited[s] = true
		}
	}
	for _, p := range c.all {
		if s := p.script.Statements[p.index]; !visited[s] {
			t.Errorf("%s: the tour omits %s", p.script.Name, s.SQL)
		}
	}
}

// countingSession accepts each statement.
type countingSession struct{ statements int }

func (*countingSession) InTxn() bool { return false }

func (s *countingSession) Exec(*Statement) *wire.Response {
	s.statements++
	return &wire.Response{}
}

func TestWideJoinRunsOnlyOnTheRowsOfItsExample(t *testing.T) {
	wide := Parse("SELECT * FROM t a, t b, t c JOIN t d USING (k), t e, t f")
	session := &countingSession{}
	g := &Generator{rand: rand.New(rand.NewPCG(1, 0)), passage: []*Statement{wide}}
	if g.RunExamples(session); session.statements != 1 || len(g.examples) != 0 {
		t.Errorf("the example ran %d times, and %d are kept for mutations", session.statements, len(g.examples))
	}
	if g.run(wide) != nil || g.exec("SELECT * FROM t a, t b, t c, t d, t e") == nil {
		t.Error("afterwards, only the narrower join should run")
	}
}
