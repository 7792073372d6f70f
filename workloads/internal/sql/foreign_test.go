package sql

import (
	"math/rand/v2"
	"testing"

	"simulacrum/workloads/driver"
)

// wantsKept is the workload at the moment when only RESTRICT has yet to keep a parent.
type wantsKept struct{ *foreign }

func (wantsKept) Wants() []string { return []string{kindKept} }

func TestMissingRestrictAlsoAsksForParentsAndChildren(t *testing.T) {
	b := driver.NewBase("foreign-keys", driver.Params{})
	w := newForeignKeys(b)
	if _, err := driver.Scripted(func(*driver.Base) wantsKept { return wantsKept{w} })(b); err != nil {
		t.Fatal(err)
	}
	const drawn = 9
	c, chosen := &driver.Client{Rand: rand.New(rand.NewPCG(1, 2))}, map[int]int{}
	for range 600 {
		chosen[w.Choose(c, drawn, w.duties())]++
	}
	if chosen[0] < 50 || chosen[1] < 50 || chosen[2] < 50 {
		t.Errorf("got the choices %v, want insertions of parents (0) and children (2) as often as deletions (1)", chosen)
	}
}
