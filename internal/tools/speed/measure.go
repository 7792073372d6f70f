package main

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"simulacrum/internal/host/process"
	"simulacrum/internal/host/source"
)

// runner runs the commands of figures in the root of a module.
type runner struct {
	root    string
	scratch string // for simulate, and the temporary files of commands
	built   bool   // whether scratch has simulate
}

// result is the outcome of a figure's command. After an error, only cost is set.
type result struct {
	values values
	chart  []byte
	cost   time.Duration
}

var (
	callsSimulate = regexp.MustCompile(`(^|\s)simulate\s`)
	isBenchmark   = regexp.MustCompile(`\bgo test .*-bench[ =]`)
	skipped       = regexp.MustCompile(`(?m)^\s*--- SKIP`)
)

// run runs a figure's command, and extracts its values and its chart.
func (r *runner) run(f figure) (result, error) {
	if callsSimulate.MatchString(f.Command) && !r.built {
		if err := source.BuildCommand(r.root, "./cmd/simulate", filepath.Join(r.scratch, "simulate")); err != nil {
			return result{}, err
		}
		r.built = true
	}
	// Others may enter the folder, because root's PostgreSQL servers run under another account.
	temp := filepath.Join(r.scratch, "tmp")
	if err := os.Mkdir(temp, 0o755); err != nil {
		return result{}, err
	}
	defer os.RemoveAll(temp)
	cmd := exec.Command("bash", "-e", "-u", "-o", "pipefail", "-c", f.Command)
	cmd.Dir = r.root
	cmd.Env = append(os.Environ(), "TMPDIR="+temp, "PATH="+r.scratch+string(os.PathListSeparator)+os.Getenv("PATH"))
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		return result{}, err
	}
	res := result{cost: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()}
	res.values, err = f.evaluate(string(out), cmd.ProcessState)
	if err == nil && f.Chart != "" {
		res.chart, err = findChart(temp)
	}
	if err != nil {
		return result{cost: res.cost}, fmt.Errorf("%w\n$ %s\n%s", err, f.Command, lastLines(string(out), 40))
	}
	return res, nil
}

// evaluate returns the figure's values, given the output and the state of its command.
func (f figure) evaluate(output string, state *os.ProcessState) (values, error) {
	if !state.Success() && !slices.Contains(f.Exit, state.ExitCode()) {
		return nil, fmt.Errorf("its command failed: %v", state)
	}
	if skipped.MatchString(output) {
		return nil, errors.New("its command skipped a test or a benchmark")
	}
	builtIn := values{
		cpuValue:    {significant((state.UserTime() + state.SystemTime()).Seconds(), 3)},
		memoryValue: {float64(process.PeakMemory(state) / 1e6)},
	}
	all := values{}
	for _, name := range f.valueNames() {
		if f.Patterns[name] == "" {
			all[name] = builtIn[name]
			continue
		}
		value, err := extract(regexp.MustCompile(f.Patterns[name]), output)
		if err != nil {
			return nil, fmt.Errorf("%w; correct the command or patterns.%s in %s", err, name, dataFile)
		}
		all[name] = value
	}
	return all, nil
}

// extract returns the number that a pattern captures, or the least and the greatest if they differ.
// For a pattern without groups, it returns the number of matches.
func extract(pattern *regexp.Regexp, output string) ([]float64, error) {
	matches := pattern.FindAllStringSubmatch(output, -1)
	if len(matches) == 0 {
		return nil, fmt.Errorf("the output does not match %#q", pattern)
	}
	if pattern.NumSubexp() == 0 {
		return []float64{float64(len(matches))}, nil
	}
	var numbers []float64
	for _, m := range matches {
		for _, text := range m[1:] {
			n, err := strconv.ParseFloat(text, 64)
			if err != nil || math.IsNaN(n) || math.IsInf(n, 0) || n < 0 {
				return nil, fmt.Errorf("%#q captures %q, which is not a count, a time or a ratio", pattern, text)
			}
			numbers = append(numbers, n)
		}
	}
	return slices.Compact([]float64{slices.Min(numbers), slices.Max(numbers)}), nil
}

// findChart returns the one chart that an experiment has written below dir.
func findChart(dir string) ([]byte, error) {
	files := os.DirFS(dir)
	names, _ := fs.Glob(files, "*/*/chart.svg")
	if len(names) != 1 {
		return nil, fmt.Errorf("its command wrote %d charts instead of one; give the experiment -out $(mktemp -d)", len(names))
	}
	return fs.ReadFile(files, names[0])
}

func lastLines(text string, n int) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}

// cheapest returns the figure with a command that runs its benchmark once. ok is false if it has none.
func (f figure) cheapest() (_ figure, ok bool) {
	switch {
	case f.Once != "":
		f.Command += " " + f.Once
	case isBenchmark.MatchString(f.Command):
		// The last -benchtime counts. Without -v, a benchmark skips silently.
		f.Command += " -benchtime 1x -v -vet off"
	default:
		return f, false
	}
	return f, true
}

var (
	processorModel = regexp.MustCompile(`(?m)^model name\s*: (.+)$`)
	modelNoise     = regexp.MustCompile(`\((R|TM)\)|\b(CPU|Processor)\b|@`)
)

// machineKind returns the number and the model of the processors, such as "2 × AMD EPYC 7B13".
// cpuinfo is the text of Linux's /proc/cpuinfo. If it names no model, the platform stands in.
func machineKind(processors int, cpuinfo string) string {
	model := runtime.GOOS + "/" + runtime.GOARCH
	if m := processorModel.FindStringSubmatch(cpuinfo); m != nil {
		model = strings.Join(strings.Fields(modelNoise.ReplaceAllString(m[1], "")), " ")
	}
	return fmt.Sprintf("%d × %s", processors, model)
}
