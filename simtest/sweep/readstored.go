package sweep

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"

	"simulacrum/simtest/run"
)

// Stored holds the stored results of one scenario, with one build and one set of options.
type Stored struct {
	Results []*run.Result
	// IsSample is set if they are independent runs, and all that were made. A search derives its runs
	// from each other, and a sweep in blocks stores only some failures.
	IsSample bool
}

// ReadStored returns the results that sweeps of any build have left in a folder, as far as they can be read.
func ReadStored(dir string) (all []Stored) {
	type sweepKey struct{ build, scenario, options string }
	type runKey struct {
		sweepKey
		seed uint64
	}
	sweeps, runs := map[sweepKey]int{}, map[runKey]int{}
	add := func(key sweepKey, r *run.Result, isSample bool) {
		if _, known := sweeps[key]; !known {
			sweeps[key] = len(all)
			all = append(all, Stored{IsSample: true})
		}
		s := &all[sweeps[key]]
		s.IsSample = s.IsSample && isSample
		if i, repeated := runs[runKey{key, r.Seed}]; !repeated {
			runs[runKey{key, r.Seed}] = len(s.Results)
			s.Results = append(s.Results, r)
		} else if r.Origin != nil { // it was made again for its report
			s.Results[i] = r
		}
	}
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		build, _, _ := strings.Cut(e.Name(), ".")
		if !strings.HasPrefix(build, "sweep-") || filepath.Ext(e.Name()) != ".jsonl" {
			continue
		}
		_ = readLines(filepath.Join(dir, e.Name()), func(raw []byte) {
			var l line
			switch err := json.Unmarshal(raw, &l); {
			case err != nil: // a kill has cut it short
			case l.isRun():
				add(sweepKey{build, l.Trial.Scenario, l.Trial.Options}, l.Result, l.Result.Lineage == nil)
			case l.Block != nil:
				for _, r := range l.Failures {
					add(sweepKey{build, l.Block.Scenario, l.Block.Options}, r, false)
				}
			}
		})
	}
	return all
}
