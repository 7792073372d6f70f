package swarm

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

// play makes ten rounds, one in each second, and returns their choices and what each round used.
func play(t *testing.T, pinned string, seed uint64) (c *Choices, used []string) {
	c = &Choices{}
	if err := c.Pin(pinned, func() time.Duration { return time.Duration(len(used)) * time.Second }); err != nil {
		t.Fatal(err)
	}
	rng := rand.New(rand.NewPCG(seed, 0))
	for range 10 {
		used = append(used, playRound(c, rng))
	}
	return c, used
}

func playRound(c *Choices, rng *rand.Rand) string {
	all := []string{"split", "merge", "crash"}
	c.BeginRound("held", "never drawn")
	calls := c.Source("calls", rng.IntN)
	return fmt.Sprint(calls(5), calls(50), Select(c, "moves", all[rng.IntN(3):], all, strings.Clone), OneOf(c, "held", rng.IntN, all, strings.Clone))
}

func TestRecordingChangesNoDraw(t *testing.T) {
	_, used := play(t, "", 1)
	rng := rand.New(rand.NewPCG(1, 0))
	for i, got := range used {
		if want := playRound(nil, rng); got != want {
			t.Errorf("round %d used %s, want %s", i, got, want)
		}
	}
}

func TestPinnedRoundRepeatsWithAnySeed(t *testing.T) {
	first, original := play(t, "", 1)
	text := first.At(3500 * time.Millisecond)
	c, used := play(t, text, 2)
	if got := slices.Compact(used); len(got) != 1 || got[0] != original[3] || c.Unfit() != nil {
		t.Errorf("the rounds used %q, want %q; unfit: %q", got, original[3], c.Unfit())
	}
}

func TestChangedGeneratorIsNoticed(t *testing.T) {
	for _, text := range []string{"calls: 1/5", "calls: 1/5, 1/50, 1/5", "calls: 5/6, 1/50", "calls: a, b", "moves: drain", "moves: 1/2", "held: drain", "other: 1/2"} {
		if c, _ := play(t, text+"\nnever drawn: split", 1); len(c.Unfit()) != 1 {
			t.Errorf("%q: the unfit names are %q", text, c.Unfit())
		}
	}
}

func TestMalformedTextIsRefused(t *testing.T) {
	for _, text := range []string{"calls", "calls: ", "calls: 5/5", "calls: -1/5", "calls: 1/x", "a: b\na: c"} {
		if new(Choices).Pin(text, nil) == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}
