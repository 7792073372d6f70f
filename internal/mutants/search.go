package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

const (
	// searchRound is the number of seeds in a round. Both kinds of sweep are extended by one round at
	// a time, until they fail.
	searchRound = 8
	// trialSpacing separates the seeds of the trials from each other, and from those of the ordinary
	// measurement: a mutant that was chosen for being slow there had bad luck with its seeds.
	trialSpacing = 100_000
)

// detection is the processor time until a sweep caught a mutant, or until its budget ran out.
type detection struct {
	cpu    time.Duration
	caught bool
}

func (d detection) String() string {
	if !d.caught {
		return fmt.Sprintf(">%.0f", d.cpu.Seconds())
	}
	return fmt.Sprintf("%.0f", d.cpu.Seconds())
}

func medianDetection(all []detection) detection {
	sorted := slices.SortedFunc(slices.Values(all), func(a, b detection) int { return int(a.cpu - b.cpu) })
	return sorted[len(sorted)/2]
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
	fmt.Fprintln(t, "id\tfresh seeds, s\tmedian\t-search, s\tmedian\tratio")
	logSum := 0.0
	for _, m := range mutants {
		fresh, steered, err := lab.compareSearch(m)
		if err != nil {
			return 0, fmt.Errorf("%s: %w", m.File, err)
		}
		a, b := medianDetection(fresh), medianDetection(steered)
		ratio := b.cpu.Seconds() / a.cpu.Seconds()
		logSum += math.Log(ratio)
		fmt.Fprintf(t, "%s\t%v\t%v\t%v\t%v\t%.2f\n", m.ID, fresh, a, steered, b, ratio)
	}
	if err := t.Flush(); err != nil {
		return 0, err
	}
	_, err = fmt.Fprintf(stdout, "\n-search took %.2f times the processor time of fresh seeds (geometric mean; a trial without a catch counts with its budget)\n", math.Exp(logSum/float64(len(mutants))))
	return 0, err
}

func (l *Lab) compareSearch(m Mutant) (fresh, steered []detection, err error) {
	bin, shared := l.switched[m.ID]
	if !shared {
		dir, err := os.MkdirTemp(l.scratch, "patch")
		if err != nil {
			return nil, nil, err
		}
		replace, _, err := m.Overlay(l.Root, dir)
		if err == nil {
			bin, err = Build(l.Root, l.Package, dir, "patched", replace)
		}
		if err != nil {
			return nil, nil, err
		}
	}
	for trial := range l.Blocks {
		first := 1 + (trial+1)*trialSpacing
		a, err := l.sweepUntilCaught(bin, m.Scenarios, first)
		if err != nil {
			return nil, nil, err
		}
		b, err := l.sweepUntilCaught(bin, m.Scenarios, first, "-search", "-round", fmt.Sprint(searchRound))
		if err != nil {
			return nil, nil, err
		}
		l.say("%s: trial %d of %d: fresh seeds %v s, -search %v s", m.ID, trial+1, l.Blocks, a, b)
		fresh, steered = append(fresh, a), append(steered, b)
	}
	return fresh, steered, nil
}

// sweptRun is the part of a run's JSON that sweepUntilCaught needs.
type sweptRun struct {
	Seed   int
	Exit   int
	Events int64
	Files  []string
}

// sweepUntilCaught resumes a sweep with one more round at a time. Of the last round it counts the share
// of the events up to the catch.
func (l *Lab) sweepUntilCaught(bin Binary, scenarios []string, first int, flags ...string) (d detection, err error) {
	out, err := os.MkdirTemp(l.scratch, "sweep")
	if err != nil {
		return d, err
	}
	defer os.RemoveAll(out)
	for from := first; d.cpu < l.Budget; from += searchRound {
		seeds := fmt.Sprintf("%d-%d", first, from+searchRound-1)
		cmd := exec.Command(bin.Path, append([]string{"-scenario", strings.Join(scenarios, ","), "-seeds", seeds, "-jobs", fmt.Sprint(l.Jobs), "-json", "-out", out}, flags...)...)
		cmd.Env = append(os.Environ(), "MUTANT="+bin.Mutant)
		stdout, err := cmd.Output() // it fails if a run does
		round, total := runsFrom(stdout, from)
		if len(round) == 0 {
			return d, fmt.Errorf("%s printed no results: %v", cmd, err)
		}
		cpu := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
		for _, r := range round {
			d.cpu += time.Duration(float64(cpu) * float64(r.Events) / float64(max(total, 1)))
			if d.caught = (r.Exit == exitSafety || r.Exit == exitLiveness) && l.passesUnpatched(r, out); d.caught {
				return d, nil
			}
		}
	}
	return detection{cpu: l.Budget}, nil
}

// runsFrom returns the runs in a sweep's output from a seed on, sorted by seed, and their events.
func runsFrom(stdout []byte, seed int) (runs []sweptRun, events int64) {
	for line := range bytes.Lines(stdout) {
		var r sweptRun
		if json.Unmarshal(line, &r) == nil && r.Seed >= seed {
			runs, events = append(runs, r), events+r.Events
		}
	}
	slices.SortStableFunc(runs, func(a, b sweptRun) int { return a.Seed - b.Seed })
	return runs, events
}

// passesUnpatched reports whether the unpatched build passes the scenario that a failed run has stored.
func (l *Lab) passesUnpatched(r sweptRun, out string) bool {
	i := slices.IndexFunc(r.Files, func(name string) bool { return strings.HasSuffix(name, "scenario.toml") })
	return i >= 0 && exec.Command(l.baseline.bin.Path, "-scenario", r.Files[i], "-out", out).Run() == nil
}
