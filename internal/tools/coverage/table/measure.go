package table

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"simulacrum/internal/host/buildinfo"
	"simulacrum/internal/host/filecache"
	"simulacrum/internal/host/source"
	"simulacrum/internal/host/status"
)

// meter measures rows. Counters belong to a process, so each scenario gets its own.
type meter struct {
	Config
	dir     string // holds the command and its results
	tree    *tree
	cache   filecache.Dir
	build   string // the hash of the command, once it is built
	covdata string // the path of Go's tool, once the command is built
	logMu   sync.Mutex
}

// Binary returns the path of the command in a folder of results.
func Binary(dir string) string { return filepath.Join(dir, "simulate") }

// Result is the end of a process of the command.
type Result struct {
	Exit           int
	Stdout, Stderr []byte
	CPU            time.Duration
}

// Run runs the command at Binary(dir), which writes its coverage counters, if any, to the folder
// counters. A failed run is no error, but a usage error or a crash of the process is.
func Run(dir, counters string, args ...string) (Result, error) {
	cmd := exec.Command(Binary(dir), args...)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	cmd.Env = append(os.Environ(), "GOCOVERDIR="+counters)
	err := cmd.Run()
	state := cmd.ProcessState
	code := state.ExitCode()
	// A failing verdict is a result. A signal, or the code 2 of a usage error or a panic, is not.
	brokeDown := code < 0 || code == 2
	failedSilently := code == 1 && stdout.Len() == 0
	if brokeDown || failedSilently {
		return Result{}, fmt.Errorf("%s: %w\n%s", cmd, err, bytes.TrimSpace(stderr.Bytes()))
	}
	return Result{state.ExitCode(), stdout.Bytes(), stderr.Bytes(), state.UserTime() + state.SystemTime()}, nil
}

// ParseAll returns the scenarios of -scenario all from the output of -list -json.
func ParseAll(list []byte) (all []string, err error) {
	var sections []struct {
		Title   string
		Entries []struct {
			Name     string
			NotInAll bool `json:"not_in_all"`
		}
	}
	if err := json.Unmarshal(list, &sections); err != nil {
		return nil, fmt.Errorf("reading -list -json: %w", err)
	}
	for _, s := range sections {
		for _, e := range s.Entries {
			if s.Title == "scenarios" && !e.NotInAll {
				all = append(all, e.Name)
			}
		}
	}
	if len(all) == 0 {
		return nil, errors.New("this build holds no scenario")
	}
	return all, nil
}

// counterFlags returns the build flags that add counters to the tracked packages. None of them changes
// another package, as -trimpath would, so those come from the cache of the user's ordinary builds.
func (t *tree) counterFlags() []string {
	// Without counters in the main package, the command writes none at all.
	packages := []string{Command}
	for _, dir := range slices.Sorted(maps.Keys(t.data)) {
		if dir != catalogPackage {
			packages = append(packages, "./"+dir)
		}
	}
	flags := []string{"-buildvcs=false", "-covermode=count", "-coverpkg=" + strings.Join(packages, ",")}
	// Debug information takes a seventh of the compiler's time, and the linker drops it.
	for _, folder := range trackedFolders {
		flags = append(flags, "-gcflags=./"+folder+"/...=-dwarf=false")
	}
	return flags
}

// buildOnce builds the command with counters, and finds the tool that reads them.
func (m *meter) buildOnce() error {
	if m.build != "" {
		return nil
	}
	defer status.Begin("building simulate with coverage counters").End()
	if err := os.MkdirAll(m.dir, 0o777); err != nil {
		return err
	}
	if err := source.BuildCommand(m.Root, Command, Binary(m.dir), m.tree.counterFlags()...); err != nil {
		return err
	}
	// Counters of other source would be cached under the wrong digests.
	built, err := readTree(m.Root)
	if err != nil {
		return err
	}
	if built.digest != m.tree.digest {
		return errors.New("the source changed during the build: run the command again")
	}
	// Each call of "go tool" would first check whether the tool is up to date.
	tool, err := Output(m.Root, "go", "tool", "-n", "covdata")
	if err != nil {
		return err
	}
	m.covdata = string(bytes.TrimSpace(tool))
	m.build, err = buildinfo.HashFile(Binary(m.dir))
	return err
}

// profile calls run with a folder for counters, and returns their sums in Go's text format.
func (m *meter) profile(run func(counters string) error) (string, error) {
	counters, err := os.MkdirTemp("", "counters")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(counters)
	if err := run(counters); err != nil {
		return "", err
	}
	file := filepath.Join(counters, "profile")
	if _, err := Output(m.Root, m.covdata, "textfmt", "-i", counters, "-o", file); err != nil {
		return "", err
	}
	text, err := os.ReadFile(file)
	return string(text), err
}

// executedLines returns the lines of a profile whose count is not zero, which are a small part.
func executedLines(profile string) string {
	var b strings.Builder
	for line := range strings.Lines(profile) {
		if !strings.HasSuffix(line, " 0\n") {
			b.WriteString(line)
		}
	}
	return b.String()
}

// parseProfile calls visit for each block of a tracked function.
func (t *tree) parseProfile(profile string, visit func(f *Function, s span, count uint32)) error {
	for line := range strings.Lines(profile) {
		file, rest, _ := strings.Cut(strings.TrimPrefix(line, t.module+"/"), ":")
		if t.files[file] == nil {
			continue
		}
		var n [6]int // line.column,line.column statements count
		for i, separator := range []string{".", ",", ".", " ", " ", "\n"} {
			field, after, _ := strings.Cut(rest, separator)
			number, err := strconv.Atoi(field)
			if err != nil {
				return fmt.Errorf("profile line %q: %w", line, err)
			}
			n[i], rest = number, after
		}
		f := t.functionAt(file, n[0])
		if f == nil {
			return fmt.Errorf("profile line %q is in no function", line)
		}
		visit(f, span{f.tokenAt(n[0], n[1]), f.tokenAt(n[2], n[3]), n[4]}, uint32(n[5]))
	}
	return nil
}

// corpusScenario has a row although -scenario all leaves it out, since only it executes much of SQL.
const corpusScenario = "sql-corpus"

// readLayout builds the command, and returns its scenarios and blocks.
func (m *meter) readLayout() (layout, error) {
	l := layout{Blocks: map[digest][]span{}, Startup: map[digest]bool{}}
	if err := m.buildOnce(); err != nil {
		return l, err
	}
	profile, err := m.profile(func(counters string) error {
		result, err := Run(m.dir, counters, "-list", "-json")
		if err != nil {
			return err
		}
		l.All, err = ParseAll(result.Stdout)
		return err
	})
	if err != nil {
		return l, err
	}
	if _, exists := m.tree.scenarios[corpusScenario]; exists && !slices.Contains(l.All, corpusScenario) {
		l.All = append(l.All, corpusScenario)
	}
	err = m.tree.parseProfile(profile, func(f *Function, s span, count uint32) {
		if count > 0 {
			l.Startup[f.digest] = true
		}
		l.Blocks[f.digest] = append(l.Blocks[f.digest], s)
	})
	for _, spans := range l.Blocks {
		slices.SortFunc(spans, compareSpans)
	}
	return l, err
}

// fill measures the rows that are nil. An error in one scenario does not stop the others.
func (m *meter) fill(rows []*Row, measure func(scenario string) (*Row, error)) error {
	if err := m.buildOnce(); err != nil {
		return err
	}
	errs := make([]error, len(rows))
	slots := make(chan struct{}, m.Jobs)
	var wg sync.WaitGroup
	for i, name := range m.Scenarios {
		if rows[i] != nil {
			continue
		}
		slots <- struct{}{}
		wg.Go(func() {
			defer status.Begin(fmt.Sprintf("sweeping %s, scenario %d of %d", name, i+1, len(rows))).End()
			rows[i], errs[i] = measure(name)
			<-slots
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

// renew measures one seed of a scenario, and a second one if the first was cheap.
func (m *meter) renew(scenario string) (*Row, error) {
	seed := renewalSeed(scenario)
	return m.measure(scenario, Seeds{seed, seed}, cheapRun)
}

// runSeeds sweeps seeds of the row's scenario, and adds their processor time to the row.
func (m *meter) runSeeds(r *Row, seeds Seeds, counters, out string) error {
	result, err := Run(m.dir, counters, "-scenario", r.Scenario, "-seeds", seeds.String(), "-jobs", "1", "-out", out)
	r.CPU += result.CPU
	if result.Exit != 0 {
		m.logMu.Lock()
		defer m.logMu.Unlock()
		fmt.Fprintf(m.Log, "exit code %d: simulate -scenario %s -seeds %v\n", result.Exit, r.Scenario, seeds)
	}
	return err
}

// measure sweeps one scenario and caches its row, unless the folder already has that sweep. It adds
// the next seed if the sweep has used less processor time than minCPU.
func (m *meter) measure(scenario string, seeds Seeds, minCPU time.Duration) (*Row, error) {
	part := fmt.Sprintf("%s-%v", strings.ReplaceAll(scenario, "/", "-"), seeds)
	out := filepath.Join(m.dir, m.build, part)
	finished, _ := os.ReadFile(filepath.Join(out, "row"))
	if r, ok := decode[*Row](finished); ok && m.tree.isValid(r) {
		m.store(r)
		return r, nil
	}
	// The command would reuse the results of an interrupted sweep, whose counters are lost.
	if err := os.RemoveAll(out); err != nil {
		return nil, err
	}
	r := &Row{Scenario: scenario, Seeds: seeds, File: m.tree.scenarios[scenario],
		Counts: map[digest][]uint32{}, Data: map[string]digest{}}
	// The sweeps share one profile, because converting it costs as much as a cheap run.
	profile, err := m.profile(func(counters string) error {
		if err := m.runSeeds(r, seeds, counters, out); err != nil || r.CPU >= minCPU {
			return err
		}
		r.Seeds.Last++
		return m.runSeeds(r, Seeds{r.Seeds.Last, r.Seeds.Last}, counters, out)
	})
	if err != nil {
		return nil, err
	}
	err = m.tree.parseProfile(executedLines(profile), func(f *Function, s span, count uint32) {
		if r.Counts[f.digest] == nil {
			r.Counts[f.digest] = make([]uint32, len(f.Blocks))
			// Each process registers all workloads, which is no use of their data.
			if dir := path.Dir(f.File); !f.startup || !strings.HasPrefix(dir, "workloads/") {
				r.Data[dir] = m.tree.data[dir]
			}
		}
		i, _ := slices.BinarySearchFunc(f.Blocks, s, func(b *Block, s span) int { return compareSpans(b.span, s) })
		r.Counts[f.digest][i] = count
	})
	if err := errors.Join(err, m.collectResults(out, part)); err != nil {
		return nil, err
	}
	m.store(r)
	return r, os.WriteFile(filepath.Join(out, "row"), encode(r), 0o666)
}

// collectResults moves the stored results of one scenario to where a sweep of all finds them.
func (m *meter) collectResults(out, part string) error {
	files, err := os.ReadDir(out)
	for _, f := range files {
		if base, ok := strings.CutSuffix(f.Name(), ".jsonl"); ok {
			err = errors.Join(err, os.Rename(filepath.Join(out, f.Name()), filepath.Join(m.dir, base+"."+part+".jsonl")))
		}
	}
	return err
}
