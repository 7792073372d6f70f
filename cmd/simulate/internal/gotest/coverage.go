package gotest

import (
	"fmt"
	"os"
	"slices"

	"simulacrum/simtest/run"
)

// coverage is the union of the coverage of runs, with the blocks that a profile needs.
type coverage struct{ packages run.Coverage }

func (c *coverage) add(other run.Coverage) {
	blocks := map[string][]string{}
	for _, p := range slices.Concat(c.packages, other) {
		blocks[p.Hash] = p.Blocks
	}
	c.packages = c.packages.Union(other)
	for i, p := range c.packages {
		c.packages[i].Blocks = blocks[p.Hash]
	}
}

// summary returns the text that go test -cover prints.
func (c *coverage) summary() string {
	_, executed, total := c.packages.Profile()
	if total == 0 {
		return "coverage: [no statements]"
	}
	return fmt.Sprintf("coverage: %.1f%% of statements", 100*float64(executed)/float64(total))
}

// writeProfile writes the file that -coverprofile names, if any.
func (t *tester) writeProfile() error {
	if t.coverProfile == "" {
		return nil
	}
	profile, _, _ := t.coverage.packages.Profile()
	if profile == nil {
		profile = []byte("mode: set\n")
	}
	return os.WriteFile(t.coverProfile, profile, 0o666)
}
