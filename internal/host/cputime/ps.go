package cputime

import (
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"time"
)

// fromPS is Of for Unix systems without Linux's /proc.
func fromPS(pid int) (time.Duration, error) {
	table, err := exec.Command("ps", "-A", "-o", "pid=", "-o", "ppid=", "-o", "time=").Output()
	if err != nil {
		return 0, fmt.Errorf("the processor time of another process needs the ps of Unix: %w", err)
	}
	return treeTime(string(table), pid)
}

// treeTime returns the time of a process and its descendants in a table of ps. Each line has a
// process, its parent and its time.
func treeTime(table string, root int) (time.Duration, error) {
	times, children := map[string]time.Duration{}, map[string][]string{}
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		if len(fields) != 3 {
			return 0, fmt.Errorf("unexpected line from ps: %q", line)
		}
		pid, parent := fields[0], fields[1]
		used, err := parseTime(fields[2])
		if err != nil {
			return 0, err
		}
		times[pid] = used
		if pid != parent { // process 0 is its own parent
			children[parent] = append(children[parent], pid)
		}
	}
	tree := []string{strconv.Itoa(root)}
	if _, found := times[tree[0]]; !found {
		return 0, fmt.Errorf("process %d does not run", root)
	}
	var total time.Duration
	for i := 0; i < len(tree); i++ {
		total += times[tree[i]]
		tree = append(tree, children[tree[i]]...)
	}
	return total, nil
}

// parseTime parses [[days-]hours:]minutes:seconds, where seconds may have a fraction.
func parseTime(text string) (time.Duration, error) {
	units := []time.Duration{24 * time.Hour, time.Hour, time.Minute, time.Second}
	parts := strings.Split(strings.Replace(text, "-", ":", 1), ":")
	if len(parts) > len(units) {
		return 0, fmt.Errorf("unexpected time from ps: %q", text)
	}
	var total time.Duration
	for i, unit := range units[len(units)-len(parts):] {
		count, err := strconv.ParseFloat(parts[i], 64)
		if err != nil {
			return 0, fmt.Errorf("unexpected time from ps: %q", text)
		}
		total += time.Duration(count * float64(unit))
	}
	return total, nil
}
