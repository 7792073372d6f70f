package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// The measurements in this file read the output of other commands of the project.

// mutantBudget is the processor time after which a mutant counts as not caught. It does not affect
// the median as long as more than half of the mutants are caught sooner.
const mutantBudget = "20s"

var medianPattern = regexp.MustCompile(`median processor time to detection: (\S+)`)

// patchFolder returns the folder of the mutants in a tree. Older commits have no internal/tools.
func patchFolder(root string) string {
	folder := filepath.Join(root, "internal/tools/mutants/patches")
	if _, err := os.Stat(folder); err != nil {
		return filepath.Join(root, "internal/mutants/patches")
	}
	return folder
}

// measureMutants compares the time to detect the M mutants of the base commit. Each tree has its own
// cut of their patches. The mutant runner keeps its scores, so a repetition measures only what changed.
func (c *comparison) measureMutants() ([]target, error) {
	files, err := filepath.Glob(filepath.Join(patchFolder(c.baseTree), "M*.patch"))
	if err != nil {
		return nil, err
	}
	var ids []string
	for _, f := range files {
		ids = append(ids, strings.TrimSuffix(filepath.Base(f), ".patch"))
	}
	var seconds []float64
	for _, root := range []string{c.baseTree, "."} {
		cmd := exec.Command("go", "run", "./internal/tools/mutants", "-C", root, "-dir", patchFolder(root), "-out", "simulate-out/mutants",
			"-only", strings.Join(ids, ","), "-sweeps-only", "-choose", "patch", "-budget", mutantBudget, "-jobs", "1")
		out, err := cmd.CombinedOutput() // it fails if the budget leaves a mutant uncaught
		median := medianPattern.FindSubmatch(out)
		if median == nil {
			return nil, fmt.Errorf("%s printed no median (%v):\n%s", cmd, err, out)
		}
		d, err := time.ParseDuration(string(median[1]))
		if err != nil {
			return nil, fmt.Errorf("fewer than half of the mutants in %s were caught within %s", root, mutantBudget)
		}
		seconds = append(seconds, d.Seconds())
	}
	return []target{atMostAThird("processor seconds to detect an M mutant, median", seconds[0], seconds[1])}, nil
}

var pumpPattern = regexp.MustCompile(`(?m)^Benchmark(\S+)\s.*\s([0-9.]+) pumps/op`)

// measurePump runs the benchmarks that compare a write with the bare Raft pump.
func (c *comparison) measurePump() ([]target, error) {
	cmd := exec.Command("go", "test", "./cluster", "-run", "^$", "-bench", "ReplicatedPut|TransactionalPut", "-benchtime", "40000x", "-cpu", "1")
	out, err := cmd.CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return pumpTargets(string(out))
}

func pumpTargets(output string) (all []target, err error) {
	for _, m := range pumpPattern.FindAllStringSubmatch(output, -1) {
		pumps, err := strconv.ParseFloat(m[2], 64)
		if err != nil {
			return nil, err
		}
		limit := 5.0
		if strings.HasPrefix(m[1], "Transactional") {
			limit = 7
		}
		all = append(all, target{m[1] + ", against the bare Raft pump", fmt.Sprintf("%.1f", pumps), fmt.Sprintf("at most %.0f", limit), pumps <= limit})
	}
	if len(all) == 0 {
		return nil, errors.New("the benchmarks reported no pumps/op")
	}
	return all, nil
}

var packagePattern = regexp.MustCompile(`(?m)^ok\s+(\S+)\s+([0-9.]+)s`)

// measureTests compares the slowest package of the working tree with scenarios, which is the slowest
// at 1b4a5a4. Packages run one at a time, so that they do not slow each other down.
func (c *comparison) measureTests() ([]target, error) {
	slowest := func(root, packages string) (name string, seconds float64, err error) {
		cmd := exec.Command("go", "test", "-count=1", "-p", "1", "-timeout", "30m", packages)
		cmd.Dir = root
		out, err := cmd.CombinedOutput()
		if err != nil {
			return "", 0, fmt.Errorf("%s in %s: %w\n%s", cmd, root, err, out)
		}
		if name, seconds = slowestPackage(string(out)); name == "" {
			return "", 0, fmt.Errorf("%s in %s ran no tests", cmd, root)
		}
		return name, seconds, nil
	}
	_, base, err := slowest(c.baseTree, cmp.Or(c.packages, "./scenarios"))
	if err != nil {
		return nil, err
	}
	name, now, err := slowest(".", cmp.Or(c.packages, "./..."))
	if err != nil {
		return nil, err
	}
	return []target{atMostAThird("seconds of the slowest test package, "+name, base, now)}, nil
}

func slowestPackage(output string) (name string, seconds float64) {
	for _, m := range packagePattern.FindAllStringSubmatch(output, -1) {
		if s, _ := strconv.ParseFloat(m[2], 64); s > seconds {
			name, seconds = m[1], s
		}
	}
	return name, seconds
}
