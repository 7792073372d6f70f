package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

const (
	// trialSpacing separates the seeds of the trials from each other, and from those of the ordinary
	// measurement: a mutant that was chosen for being slow there had bad luck with its seeds.
	trialSpacing = 100_000
	// freshChunk is the number of seeds in one process of the sweep without -search.
	freshChunk = 1000
	// pollInterval is how often the results of a running sweep are read.
	pollInterval = 20 * time.Millisecond
)

// detection is the cost of a sweep, and how often it caught its mutant.
type detection struct {
	cpu           time.Duration
	runs, catches int
}

func (d detection) String() string {
	if d.catches == 0 {
		return fmt.Sprintf(">%.1f", d.cpu.Seconds())
	}
	return fmt.Sprintf("%.1f", d.cpu.Seconds())
}

// medianOfTrials returns the median cost of the trials. If it depends on a trial without a catch,
// it is a lower bound and has no catches.
func medianOfTrials(all []detection) detection {
	sorted := slices.SortedFunc(slices.Values(all), func(a, b detection) int { return cmp.Compare(a.cpu, b.cpu) })
	a, b := sorted[(len(all)-1)/2], sorted[len(all)/2]
	median := detection{(a.cpu + b.cpu) / 2, (a.runs + b.runs) / 2, 1}
	for _, d := range sorted[:len(all)/2+1] {
		median.catches = min(median.catches, d.catches)
	}
	return median
}

// medianOfRate returns the median cost of a catch in a sweep of independent runs, which is ln 2
// times the mean. A sweep without a catch counts as having one.
func medianOfRate(d detection) detection {
	share := math.Ln2 / float64(max(d.catches, 1))
	return detection{time.Duration(float64(d.cpu) * share), int(float64(d.runs) * share), min(d.catches, 1)}
}

// costRatio returns the ratio of two medians. If the search's is a lower bound, the ratio counts only
// when it shows that the search is slower. Otherwise a low limit on its runs would look like a gain.
func costRatio(search, fresh detection) (float64, bool) {
	return search.cpu.Seconds() / fresh.cpu.Seconds(), search.catches > 0 || fresh.catches > 0 && search.cpu >= fresh.cpu
}

// measureSearch compares -search with fresh seeds, by the processor time to detect each mutant.
func measureSearch(c Config, mutants []Mutant, stdout io.Writer) (int, error) {
	lab, err := NewLab(c)
	if err != nil {
		return 0, err
	}
	defer lab.Close()
	lab.shareBuild(mutants)
	t := tabwriter.NewWriter(stdout, 0, 8, 2, ' ', 0)
	fmt.Fprintln(t, "id\tfresh catches\tmedian, s\t-search, s\tmedian, s\tratio")
	logSum, compared := 0.0, 0
	for _, m := range mutants {
		fresh, trials, err := lab.compareSearch(m)
		if err != nil {
			return 0, fmt.Errorf("%s: %w", m.File, err)
		}
		a, b := medianOfRate(fresh), medianOfTrials(trials)
		ratio := "-"
		if r, ok := costRatio(b, a); ok {
			ratio, logSum, compared = fmt.Sprintf("%.2f", r), logSum+math.Log(r), compared+1
		}
		fmt.Fprintf(t, "%s\t%d in %d runs\t%v (%d runs)\t%v\t%v (%d runs)\t%s\n", m.ID, fresh.catches, fresh.runs, a, a.runs, trials, b, b.runs, ratio)
	}
	if err := t.Flush(); err != nil || compared == 0 {
		return 0, err
	}
	_, err = fmt.Fprintf(stdout, "\n-search took %.2f times the processor time of fresh seeds (geometric mean of %d; a median with > counts with its bound)\n", math.Exp(logSum/float64(compared)), compared)
	return 0, err
}

// compareSearch sweeps fresh seeds for the budget, or until it has one catch for each trial. It then
// makes the trials of -search.
func (l *Lab) compareSearch(m Mutant) (fresh detection, trials []detection, err error) {
	bin, shared := l.switched[m.ID]
	if !shared {
		dir, err := os.MkdirTemp(l.scratch, "patch")
		if err != nil {
			return fresh, nil, err
		}
		replace, _, err := m.Overlay(l.Root, dir)
		if err == nil {
			bin, err = Build(l.Root, l.Package, dir, "patched", replace)
		}
		if err != nil {
			return fresh, nil, err
		}
	}
	for fresh.cpu < l.Budget && fresh.catches < l.Blocks {
		d, err := l.sweepUntilCaught(bin, m, (l.Blocks+1)*trialSpacing+fresh.runs, freshChunk/len(m.Scenarios))
		if err != nil {
			return fresh, nil, err
		}
		fresh = detection{fresh.cpu + d.cpu, fresh.runs + d.runs, fresh.catches + d.catches}
	}
	l.say("%s: fresh seeds: %d catches in %d runs and %v s", m.ID, fresh.catches, fresh.runs, fresh)
	for trial := 1; trial <= l.Blocks; trial++ {
		d, err := l.sweepUntilCaught(bin, m, trial*trialSpacing, l.Seeds, "-search")
		if err != nil {
			return fresh, nil, err
		}
		l.say("%s: trial %d of %d: %d runs and %v s", m.ID, trial, l.Blocks, d.runs, d)
		trials = append(trials, d)
	}
	return fresh, trials, nil
}

// sweepUntilCaught runs a sweep and kills it at its first violation. It follows the sweep's file of
// results, because a sweep prints them only when it ends.
func (l *Lab) sweepUntilCaught(bin Binary, m Mutant, first, seeds int, flags ...string) (d detection, err error) {
	out, err := os.MkdirTemp(l.scratch, "sweep")
	if err != nil {
		return d, err
	}
	defer os.RemoveAll(out)
	args := []string{"-scenario", strings.Join(m.Scenarios, ","), "-seeds", fmt.Sprintf("%d-%d", first, first+seeds-1), "-jobs", fmt.Sprint(l.Jobs), "-out", out}
	var stderr bytes.Buffer
	cmd := exec.Command(bin.Path, append(args, flags...)...)
	cmd.Env, cmd.Stderr = append(switchEnv(bin.Mutant, ""), fmt.Sprint("GOMAXPROCS=", l.Jobs)), &stderr
	if err := cmd.Start(); err != nil {
		return d, err
	}
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	results := resultTail{dir: out}
	for running := true; running; {
		select {
		case <-exited:
			running = false
		case <-time.After(pollInterval):
		}
		if err = cmp.Or(err, results.read()); err != nil || results.violation != nil {
			cmd.Process.Kill()
		}
	}
	d = detection{cpu: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), runs: results.runs}
	switch {
	case err != nil:
	case results.violation == nil && d.runs < seeds:
		err = fmt.Errorf("%s ended after %d runs: %s", cmd, d.runs, &stderr)
	case results.violation == nil:
	case l.passesUnpatched(results.violation, out):
		d.catches = 1
	default:
		err = fmt.Errorf("seed %d of %s fails without the patch too", results.violation.Seed, cmd)
	}
	return d, err
}

// sweptRun is the part of a run's result that sweepUntilCaught needs.
type sweptRun struct {
	Seed  int
	Exit  int
	Files []string
}

// resultTail counts the results that a sweep has stored, up to the first violation.
type resultTail struct {
	dir       string
	offset    int64
	runs      int
	violation *sweptRun
}

// read consumes the lines that were completed since the last call.
func (t *resultTail) read() error {
	names, err := filepath.Glob(filepath.Join(t.dir, "sweep-*.jsonl"))
	if len(names) == 0 {
		return err
	}
	f, err := os.Open(names[0])
	if err != nil {
		return err
	}
	defer f.Close()
	added, err := io.ReadAll(io.NewSectionReader(f, t.offset, math.MaxInt64))
	for line := range bytes.Lines(added) {
		if t.violation != nil || !bytes.HasSuffix(line, []byte("\n")) {
			break
		}
		var stored struct{ Result sweptRun }
		if err := json.Unmarshal(line, &stored); err != nil {
			return fmt.Errorf("%s: %w", names[0], err)
		}
		t.offset += int64(len(line))
		if t.runs++; stored.Result.Exit == exitSafety || stored.Result.Exit == exitLiveness {
			t.violation = &stored.Result
		}
	}
	return err
}

// passesUnpatched reports whether the unpatched build passes the scenario that a failed run has stored.
func (l *Lab) passesUnpatched(r *sweptRun, out string) bool {
	i := slices.IndexFunc(r.Files, func(name string) bool { return strings.HasSuffix(name, "scenario.toml") })
	return i >= 0 && exec.Command(l.baseline.bin.Path, "-scenario", r.Files[i], "-out", out).Run() == nil
}
