package decision

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"simulacrum/internal/host/buildinfo"
)

// Run identifies a run of a sweep.
type Run struct {
	Scenario string
	Seed     uint64
}

// Log holds the indexes of the decisions that each run has reached.
type Log map[Run][]int

// EnableLog makes an instrumented build append a line for each run to a file beside it, and returns
// that file. Like the results of sweeps, it is named after the build, so a sweep that resumes finds both.
//
// The build reads the name from a file and not from its environment, because an interrupted sweep
// prints a plain command with which to resume it. Those runs must be logged too.
func EnableLog(command string) (file string, err error) {
	build, err := buildinfo.HashExecutable(command)
	if err != nil {
		return "", err
	}
	name := "decisions-" + build + ".log"
	return filepath.Join(filepath.Dir(command), name), os.WriteFile(command+logNameSuffix, []byte(name), 0o666)
}

// ReadLog reads the file that EnableLog has returned. A missing file is an empty log. A run that was
// repeated, as for the report of a failure, counts once.
func ReadLog(file string) (Log, error) {
	text, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	log := Log{}
	for line := range bytes.Lines(text) {
		var entry struct {
			Run
			Decided []int
		}
		if json.Unmarshal(line, &entry) == nil { // a killed sweep may leave a partial line
			log[entry.Run] = append(log[entry.Run], entry.Decided...)
		}
	}
	return log, nil
}

// Count returns the number of runs that reached any of the decisions from first up to, but not
// including, end. It also returns their scenarios, those with the most such runs first.
func (l Log) Count(first, end int) (runs int, scenarios []string) {
	byScenario := map[string]int{}
	for run, decided := range l {
		if slices.ContainsFunc(decided, func(i int) bool { return first <= i && i < end }) {
			byScenario[run.Scenario]++
			runs++
		}
	}
	return runs, slices.SortedFunc(maps.Keys(byScenario), func(a, b string) int {
		return cmp.Or(byScenario[b]-byScenario[a], cmp.Compare(a, b))
	})
}
