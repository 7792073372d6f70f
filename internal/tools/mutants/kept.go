package main

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Score returns the stored score of a mutant, or measures and stores it, so that many machines can
// share a folder. Without sweeps nothing is stored.
func (l *Lab) Score(m Mutant) (Score, error) {
	if l.baseline == nil {
		return l.Measure(m), nil
	}
	name, err := l.scoreFile(m)
	if err != nil {
		return Score{}, err
	}
	if s, ok := keptScore(name, m); ok {
		return s, nil
	}
	s := l.Measure(m)
	if !s.final() {
		return s, nil
	}
	return s, s.keep(name)
}

// scoreFile is named after the hashes of the unpatched command and of the patch, with all else
// that a score depends on.
func (l *Lab) scoreFile(m Mutant) (string, error) {
	text, err := os.ReadFile(m.File)
	if err != nil {
		return "", err
	}
	h := sha256.New()
	fmt.Fprintf(h, "%d seeds, %d blocks\n%s", l.Seeds, l.Blocks, text)
	// The chosen names depend on measured times, so they would differ between the machines of shards.
	if m.byCoverage {
		fmt.Fprintln(h, "by coverage, and", m.Scenarios)
	}
	if l.Budget > 0 {
		fmt.Fprintln(h, "budget", l.Budget)
	}
	if len(m.Tests) > 0 || m.generated != nil {
		sum, err := l.sourceHash()
		if err != nil {
			return "", err
		}
		fmt.Fprintln(h, sum, m.generated != nil, l.TestPackages)
	}
	return filepath.Join(l.Out, fmt.Sprintf("score-%s-%s.json", l.baseline.bin.Hash, hex.EncodeToString(h.Sum(nil)[:6]))), nil
}

// sourceHash returns the hash of hashSource, which it computes only once.
func (l *Lab) sourceHash() ([]byte, error) {
	if l.sourceSum == nil {
		h := sha256.New()
		if err := hashSource(h, l.Root); err != nil {
			return nil, err
		}
		l.sourceSum = h.Sum(nil)
	}
	return l.sourceSum, nil
}

// unscored returns the mutants that have no stored score.
func (l *Lab) unscored(mutants []Mutant) []Mutant {
	return slices.DeleteFunc(slices.Clone(mutants), func(m Mutant) bool {
		if l.baseline == nil {
			return false
		}
		name, _ := l.scoreFile(m) // Score reports the error
		_, scored := keptScore(name, m)
		return scored
	})
}

// hashSource hashes the Go files of the module and their test data: what a test finds depends
// on more than the command.
func hashSource(w io.Writer, root string) error {
	return filepath.WalkDir(root, func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		// Git, runs and tests write into these folders, which would give each measurement another hash.
		isOutput := strings.HasPrefix(d.Name(), ".") || d.Name() == "simulate-out" || d.Name() == "rapid"
		isSource := filepath.Ext(name) == ".go" || strings.Contains(filepath.ToSlash(name), "/testdata/")
		switch {
		case d.IsDir() && name != root && isOutput:
			return fs.SkipDir
		case !d.Type().IsRegular() || !isSource:
			return nil
		}
		text, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(root, name)
		fmt.Fprintf(w, "%s %d\n%s", filepath.ToSlash(rel), len(text), text)
		return err
	})
}

// keptScore reads a score. One that was cut short is measured again.
func keptScore(name string, m Mutant) (Score, bool) {
	text, err := os.ReadFile(name)
	s := Score{}
	if err != nil || json.Unmarshal(text, &s) != nil {
		return s, false
	}
	s.Mutant, s.built = m, true
	return s, true
}

// final tells whether another measurement would give the same: not if the patch is to be cut
// again, nor if a run was killed, which may have more time then.
func (s Score) final() bool {
	if s.generated != nil && s.Broken == nil && !s.survived() {
		return true
	}
	return s.Broken == nil && len(s.SlowTests) == 0 && !slices.ContainsFunc(s.Blocks, func(b Block) bool {
		return slices.ContainsFunc(b.Errors, func(o Outcome) bool { return o.Exit == exitTimeout })
	})
}

// keep writes the score, in a file of its own.
func (s Score) keep(name string) error {
	s.Mutant = Mutant{} // the patch says that
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return os.WriteFile(name, text, 0o666)
}

// runsFolder is where the results of single runs are kept: those of a shard apart, since two
// machines cannot append to one file.
func (c Config) runsFolder() string {
	if c.Shards == 0 {
		return c.Out
	}
	return filepath.Join(c.Out, fmt.Sprintf("shard-%d-%d", c.Shard, c.Shards))
}

// printMissing tells which mutants have no score yet.
func (l *Lab) printMissing(w io.Writer, mutants []Mutant) error {
	var missing []string
	for _, m := range mutants {
		name, err := l.scoreFile(m)
		if err != nil {
			return err
		}
		if _, ok := keptScore(name, m); !ok {
			missing = append(missing, m.ID)
		}
	}
	fmt.Fprintf(w, "%d of %d mutants of build %s are measured\n", len(mutants)-len(missing), len(mutants), l.baseline.bin.Hash)
	if len(missing) > 0 {
		fmt.Fprintf(w, "missing: %s\n", strings.Join(missing, ", "))
	}
	return nil
}
