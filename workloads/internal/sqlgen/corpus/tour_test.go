package corpus

import "testing"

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
