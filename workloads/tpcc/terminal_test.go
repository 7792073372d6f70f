package tpcc

import (
	"math/rand/v2"
	"testing"
)

func TestDeckKeepsTheMix(t *testing.T) {
	var d Deck
	var dealt [Kinds]int
	r := rand.New(rand.NewPCG(1, 1))
	for range 200 {
		dealt[d.Deal(r)]++
	}
	if want := [Kinds]int{90, 86, 8, 8, 8}; dealt != want {
		t.Errorf("dealt %v, want %v", dealt, want)
	}
}
