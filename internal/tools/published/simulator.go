package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"simulacrum/simtest/run"
)

// simulator runs simulate with -json, and returns the results and the processor time of its runs.
type simulator func(args ...string) ([]run.Result, time.Duration, error)

// command returns the simulator that starts a binary.
func command(binary string) simulator {
	return func(args ...string) (results []run.Result, cpu time.Duration, err error) {
		var stderr bytes.Buffer
		cmd := exec.Command(binary, append(args, "-json")...)
		cmd.Stderr = &stderr
		out, exit := cmd.Output() // a violation has an exit code too, so only the results count
		for lines := json.NewDecoder(bytes.NewReader(out)); lines.More(); {
			var line json.RawMessage
			var head struct{ Seed uint64 }
			if lines.Decode(&line) != nil || json.Unmarshal(line, &head) != nil || head.Seed == 0 {
				break // the summary of a sweep
			}
			var r run.Result
			if err := json.Unmarshal(line, &r); err != nil {
				return nil, 0, fmt.Errorf("%s: %w", cmd, err)
			}
			results = append(results, r)
		}
		if len(results) == 0 {
			return nil, 0, fmt.Errorf("%s: %v: %s%s", cmd, exit, &stderr, out)
		}
		return results, cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), nil
	}
}

// failure is a run with a violation.
type failure struct {
	Seed     uint64
	Trace    string
	Symptoms []string // one line for each violated check or assertion
	Report   string
}

// describe returns the violations of a run. The report has the line "nodes: N", a line
// "fault: FAULT" for each fault with an effect, "note: TEXT" for each note, and "CHECK: TEXT" for
// each summary and example.
func describe(r run.Result) failure {
	f := failure{Seed: r.Seed, Trace: r.Trace}
	lines := []string{fmt.Sprint("nodes: ", r.Nodes)}
	for _, fault := range r.Faults {
		if fault.Effects > 0 {
			lines = append(lines, "fault: "+fault.Fault)
		}
	}
	for _, note := range r.Notes {
		lines = append(lines, "note: "+note)
	}
	for _, v := range r.Verdicts {
		if v.Verdict != run.WordViolation {
			continue
		}
		for i, text := range append([]string{v.Summary}, v.Details...) {
			lines = append(lines, v.Check+": "+strings.Join(strings.Fields(text), " "))
			if i == 0 || v.Check == "assertions" {
				first, _, _ := strings.Cut(text, "\n")
				f.Symptoms = append(f.Symptoms, v.Check+": "+first)
			}
		}
	}
	f.Report = strings.Join(lines, "\n")
	return f
}

// readLogs returns the output of the machines of the run below a folder, by name.
func readLogs(folder string) (map[string]string, error) {
	logs := map[string]string{}
	files, err := filepath.Glob(filepath.Join(folder, "*", "*.log"))
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		logs[strings.TrimSuffix(filepath.Base(file), ".log")] = string(text)
	}
	return logs, err
}
