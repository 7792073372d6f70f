package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"simulacrum/internal/tools/coverage/table"
)

// Exit codes of the command that matter here.
const (
	exitOK       = 0
	exitInternal = 1
	exitSafety   = 3
	exitLiveness = 4
	exitVacuous  = 7
	exitTimeout  = -1 // ours: the run did not end in time and was killed
)

// Trial is one run to make.
type Trial struct {
	Scenario string `json:"scenario"`
	Seed     uint64 `json:"seed"`
}

// Outcome is what one run gave, and one line of the results that are kept.
type Outcome struct {
	Trial
	Exit   int      `json:"exit"`
	Checks []string `json:"checks,omitempty"` // those that were violated
	Error  string   `json:"error,omitempty"`  // why there is no verdict
	Millis int64    `json:"millis"`
	// CPU is the processor time of the run. Unlike Millis it does not depend on the machine's load.
	CPU time.Duration `json:"cpu_ns,omitempty"`
	// Executed is set if the run executed the code of an automatic mutant.
	Executed bool `json:"executed,omitempty"`

	guarantees map[string]string // their states; nil if the outcome comes from a file
}

// Caught reports whether a check objected.
func (o Outcome) Caught() bool { return o.Exit == exitSafety || o.Exit == exitLiveness }

// symptom describes how a run that counts as a catch failed.
func (o Outcome) symptom() string {
	switch o.Exit {
	case exitTimeout:
		return "hang"
	case exitInternal:
		return "crash"
	}
	return strings.Join(o.Checks, ", ")
}

// Runs makes runs of one binary and keeps their outcomes in a file named after the
// binary's hash, so that what was run once is not run again, by this process or
// the next. It is safe for concurrent use.
type Runs struct {
	bin     Binary
	timeout time.Duration
	scratch string

	mu   sync.Mutex
	kept map[Trial]Outcome
	log  *os.File
}

// OpenRuns reads what is kept of the binary's outcomes below dir. A last line that
// a kill cut short is ignored, and so are runs that were killed: now they may have
// more time.
func OpenRuns(bin Binary, dir, scratch string, timeout time.Duration) (*Runs, error) {
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return nil, err
	}
	name := filepath.Join(dir, bin.Hash+".jsonl")
	text, err := os.ReadFile(name)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	r := &Runs{bin: bin, timeout: timeout, scratch: scratch, kept: map[Trial]Outcome{}}
	for line := range bytes.Lines(text) {
		var o Outcome
		if json.Unmarshal(line, &o) == nil && o.Exit != exitTimeout {
			r.kept[o.Trial] = o
		}
	}
	r.log, err = os.OpenFile(name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o666)
	if err == nil && len(text) > 0 && text[len(text)-1] != '\n' {
		_, err = r.log.WriteString("\n")
	}
	return r, err
}

// Close releases the file.
func (r *Runs) Close() error { return r.log.Close() }

// Scenarios returns the names or, if one of them is "all", the scenarios that it selects.
func (r *Runs) Scenarios(names []string) ([]string, error) {
	if !slices.Contains(names, "all") {
		return names, nil
	}
	out, err := exec.Command(r.bin.Path, "-list", "-json").Output()
	if err != nil {
		return nil, fmt.Errorf("listing scenarios: %w", err)
	}
	return table.ParseAll(out)
}

// Run gives the outcome of one trial, from what is kept or by a run.
func (r *Runs) Run(t Trial) (Outcome, error) {
	r.mu.Lock()
	o, ok := r.kept[t]
	r.mu.Unlock()
	if ok {
		return o, nil
	}
	o, err := r.execute(t)
	if err != nil {
		return o, err
	}
	line, err := json.Marshal(o)
	if err != nil {
		return o, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.kept[t] = o
	_, err = r.log.Write(append(line, '\n'))
	return o, err
}

// execute runs a trial as a sweep of one seed. With -seed, the command would also write the report of
// a passing run, which can cost as much as the run.
func (r *Runs) execute(t Trial) (Outcome, error) {
	ctx, cancel := context.WithTimeout(context.Background(), r.timeout)
	defer cancel()
	out, err := os.MkdirTemp(r.scratch, "run")
	if err != nil {
		return Outcome{}, err
	}
	defer os.RemoveAll(out)
	seeds := table.Seeds{First: t.Seed, Last: t.Seed}
	cmd := exec.CommandContext(ctx, r.bin.Path, "-scenario", t.Scenario, "-seeds", seeds.String(), "-jobs", "1", "-json", "-out", out)
	if r.bin.From != "" {
		cmd.Args = append(cmd.Args, "-from", r.bin.From)
	}
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	marker := out + ".reached"
	cmd.Env = switchEnv(r.bin.Mutant, marker)
	start := time.Now()
	err = cmd.Run()
	o := Outcome{Trial: t, Millis: time.Since(start).Milliseconds(), Executed: os.Remove(marker) == nil}
	if state := cmd.ProcessState; state != nil {
		o.CPU = state.UserTime() + state.SystemTime()
	}
	var exit *exec.ExitError
	switch {
	case ctx.Err() != nil:
		o.Exit, o.Error = exitTimeout, fmt.Sprintf("killed after %v", r.timeout)
		return o, nil
	case errors.As(err, &exit):
		o.Exit = exit.ExitCode()
	case err != nil:
		return o, err
	}
	return o, r.read(&o, stdout.Bytes(), stderr.String())
}

// read takes the run's exit code, checks and guarantees from the first line of JSON. It returns usage
// errors, which concern all trials, and stores any other end without a verdict in o.
func (r *Runs) read(o *Outcome, stdout []byte, stderr string) error {
	if o.Exit == 2 && strings.Contains(stderr, "\ngoroutine ") {
		o.Exit = exitInternal // a panic that reached the Go runtime ends with the same code as a usage error
	}
	if o.Exit == 2 {
		return fmt.Errorf("%s -seed %d: usage: %s", o.Scenario, o.Seed, strings.TrimSpace(stderr))
	}
	var result struct {
		Exit       int
		Internal   string
		Verdicts   []struct{ Check, Verdict string }
		Guarantees map[string]string
	}
	err := json.NewDecoder(bytes.NewReader(stdout)).Decode(&result)
	if err != nil && (o.Exit == exitOK || o.Caught()) {
		return fmt.Errorf("%s -seed %d: reading its -json output: %w", o.Scenario, o.Seed, err)
	}
	if err == nil && o.Exit == exitVacuous {
		o.Exit = result.Exit // a sweep is also vacuous if its only run passes, but lacks a rare event
	}
	o.guarantees = result.Guarantees
	for _, v := range result.Verdicts {
		if v.Verdict == "violation" {
			o.Checks = append(o.Checks, v.Check)
		}
	}
	if o.Exit != 0 && !o.Caught() {
		o.Error = firstLines(cmp.Or(result.Internal, stderr), 5)
	}
	return nil
}

func firstLines(s string, n int) string {
	lines := strings.SplitN(strings.TrimSpace(s), "\n", n+1)
	if len(lines) > n {
		lines = lines[:n]
	}
	return strings.Join(lines, "\n")
}
