package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"simulacrum/internal/host/process"
	"simulacrum/internal/host/source"
)

// options are the flags, of which at most one is set.
type options struct {
	only       string
	budget     time.Duration
	benchmarks bool
}

func main() {
	var o options
	flag.StringVar(&o.only, "only", "", "measure the figures with these `names`, separated by commas")
	flag.DurationVar(&o.budget, "budget", 0, "measure the oldest stale figures whose recorded costs fit into this processor `time`")
	flag.BoolVar(&o.benchmarks, "benchmarks", false, "run each figure's benchmark once, and record nothing")
	flag.Parse()
	// An empty value, as from an unset variable, must not silently select the list.
	isEmpty := flag.NFlag() == 1 && o == options{}
	if flag.NArg() > 0 || flag.NFlag() > 1 || o.budget < 0 || isEmpty {
		fmt.Fprintln(os.Stderr, "speed: give at most one flag, with a value, and no arguments")
		flag.Usage()
		os.Exit(2)
	}
	root, err := source.Root()
	if err == nil {
		err = run(root, o, os.Stdout)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "speed:", err)
		os.Exit(1)
	}
}

// tool is one call of the command.
type tool struct {
	root   string
	out    io.Writer
	repo   *checkout
	runner *runner
}

// run carries out the options in the module at root.
func run(root string, o options, out io.Writer) error {
	text, err := os.ReadFile(filepath.Join(root, dataFile))
	if err != nil {
		return err
	}
	c, err := parseCatalog(string(text))
	if err != nil {
		return err
	}
	t := &tool{root: root, out: out, repo: newCheckout(root)}
	if o == (options{}) {
		return errors.Join(t.write(pageFile, c.page()), t.list(c.figures()))
	}
	if err := process.RequireUnix("a measurement"); err != nil {
		return err
	}
	scratch, err := os.MkdirTemp("", "speed")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	if err := os.Chmod(scratch, 0o711); err != nil { // see runner.run
		return err
	}
	t.runner = &runner{root: root, scratch: scratch}
	if o.benchmarks {
		return t.runBenchmarks(c.figures())
	}
	chosen, err := t.choose(c.figures(), o.only)
	if err != nil {
		return err
	}
	return t.measure(chosen, o.budget)
}

func (t *tool) write(name, text string) error {
	return os.WriteFile(filepath.Join(t.root, name), []byte(text), 0o666)
}

// list prints the stale figures, the oldest first.
func (t *tool) list(figures []figure) error {
	stale, err := t.repo.staleFigures(figures)
	if err != nil {
		return err
	}
	w := tabwriter.NewWriter(t.out, 0, 8, 2, ' ', 0)
	var total time.Duration
	for _, s := range stale {
		date := "-"
		if s.time != 0 {
			date = time.Unix(s.time, 0).UTC().Format(time.DateOnly)
		}
		fmt.Fprintf(w, "%s\t%s\t%v\t%s\n", s.Name, date, s.Cost, s.reason)
		total += s.Cost
	}
	fmt.Fprintf(w, "%d of %d figures are stale, and cost %v of processor time\n", len(stale), len(figures), total)
	return w.Flush()
}

// choose returns the figures that -only names. If only is empty, it returns the stale ones, the oldest first.
func (t *tool) choose(figures []figure, only string) (chosen []figure, err error) {
	if only == "" {
		stale, err := t.repo.staleFigures(figures)
		for _, s := range stale {
			chosen = append(chosen, s.figure)
		}
		return chosen, err
	}
	for name := range strings.SplitSeq(only, ",") {
		i := slices.IndexFunc(figures, func(f figure) bool { return f.Name == name })
		if i < 0 {
			return nil, fmt.Errorf("-only: no figure has the name %q; see the first column of %s", name, pageFile)
		}
		chosen = append(chosen, figures[i])
	}
	return chosen, nil
}

// measure measures and records figures in turn. Unless budget is 0, it leaves out each figure whose
// recorded cost exceeds the rest of that processor time.
func (t *tool) measure(figures []figure, budget time.Duration) error {
	commit, err := t.repo.cleanCommit()
	if err != nil {
		return err
	}
	cpuinfo, _ := os.ReadFile("/proc/cpuinfo") // only Linux has it
	machine := machineKind(runtime.NumCPU(), string(cpuinfo))
	var used time.Duration
	var failures []error
	var leftOut []string
	for _, f := range figures {
		if budget > 0 && used+f.Cost > budget {
			leftOut = append(leftOut, f.Name)
			continue
		}
		fmt.Fprintf(t.out, "measuring %s (about %v)\n", f.Name, f.Cost)
		res, err := t.runner.run(f)
		used += res.cost
		// The command may have compiled an edit that was made while it ran.
		if now, statusErr := t.repo.cleanCommit(); now != commit {
			changed := fmt.Errorf("%s is not recorded, because the checkout changed while it was measured", f.Name)
			return errors.Join(append(failures, changed, statusErr)...)
		}
		if err == nil {
			err = t.record(f, res, measurement{res.values, commit, machine})
		}
		if err != nil {
			fmt.Fprintln(t.out, "  failed")
			failures = append(failures, fmt.Errorf("%s: %w", f.Name, err))
		}
	}
	if len(leftOut) > 0 {
		fmt.Fprintln(t.out, "beyond the budget:", strings.Join(leftOut, ", "))
	}
	fmt.Fprintf(t.out, "used %v of processor time\n", used.Round(time.Second))
	return errors.Join(failures...)
}

// record writes a measurement to the data file, the page and the figure's chart.
func (t *tool) record(f figure, res result, m measurement) error {
	// The file is read again, since its texts may have been edited during a long measurement.
	old, err := os.ReadFile(filepath.Join(t.root, dataFile))
	if err != nil {
		return err
	}
	text, err := withMeasurement(string(old), f.Name, m, res.cost)
	if err != nil {
		return err
	}
	c, err := parseCatalog(text)
	if err != nil {
		return err
	}
	if f.Chart != "" {
		if err := t.write(filepath.Join(docsFolder, f.Chart), string(res.chart)); err != nil {
			return err
		}
	}
	f.Measured = &m
	sentence, _ := f.sentence() // parseCatalog has checked it
	fmt.Fprintf(t.out, "  %s\n", sentence)
	return errors.Join(t.write(dataFile, text), t.write(pageFile, c.page()))
}

// runBenchmarks runs each figure's benchmark once, and returns an error for each that yields no value.
func (t *tool) runBenchmarks(figures []figure) error {
	var failures []error
	count := 0
	for _, f := range figures {
		once, ok := f.cheapest()
		if !ok {
			continue
		}
		count++
		res, err := t.runner.run(once)
		verdict := "ok"
		if err != nil {
			verdict = "FAIL"
			failures = append(failures, fmt.Errorf("%s: %w", f.Name, err))
		}
		fmt.Fprintf(t.out, "%-4s %s (%.1f processor seconds)\n", verdict, f.Name, res.cost.Seconds())
	}
	if count == 0 {
		return fmt.Errorf("no figure in %s has a benchmark", dataFile)
	}
	return errors.Join(failures...)
}
