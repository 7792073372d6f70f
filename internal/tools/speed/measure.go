package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"

	"simulacrum/internal/process"
)

// cost is what a sweep did and what it took.
type cost struct {
	ops, events     int64
	allocated, peak int64 // bytes
	cpu             time.Duration
}

func (c cost) opsPerSecond() float64 { return float64(c.ops) / c.cpu.Seconds() }
func (c cost) eventsPerOp() float64  { return float64(c.events) / float64(c.ops) }
func (c cost) kilobytesPerOp() float64 {
	return float64(c.allocated) / 1000 / float64(c.ops)
}

// measure sweeps one scenario in a process of its own. A sweep that is not ok is an error.
func measure(binary, scenario, seeds string) (cost, error) {
	out := binary + "-out" // removed afterwards, or the next sweep would reuse its results
	defer os.RemoveAll(out)
	cmd := exec.Command(binary, "-scenario", scenario, "-seeds", seeds, "-jobs", "1", "-json", "-out", out)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return cost{}, fmt.Errorf("%s: %w\n%s", cmd, err, &stderr)
	}
	c, err := parseSweep(&stdout, stderr.String())
	if err != nil {
		return c, fmt.Errorf("%s: %w", cmd, err)
	}
	c.cpu = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	c.peak = process.PeakMemory(cmd.ProcessState)
	return c, nil
}

// parseSweep adds up the runs in the output of a sweep with -json.
func parseSweep(stdout io.Reader, stderr string) (c cost, err error) {
	for d := json.NewDecoder(stdout); d.More(); {
		var line struct {
			Scenario   string // empty in the summary
			Events     int64
			Operations []struct{ OK, Failed int64 }
		}
		if err := d.Decode(&line); err != nil {
			return c, err
		}
		if line.Scenario == "" {
			continue
		}
		c.events += line.Events
		for _, o := range line.Operations {
			c.ops += o.OK + o.Failed
		}
	}
	_, count, _ := strings.Cut(stderr, allocatedPrefix)
	if _, err := fmt.Sscan(count, &c.allocated); err != nil {
		return c, fmt.Errorf("the build did not report its allocated bytes: %w", err)
	}
	return c, nil
}
