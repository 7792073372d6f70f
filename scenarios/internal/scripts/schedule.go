package scripts

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"

	"simulacrum/nemesis"
	"simulacrum/workloads/driver"
)

var scriptStartPattern = regexp.MustCompile(`^T\+(\S+) (\S+) seed=(\d+) (.+)$`)

// ParseStart parses a line of a schedule, such as "T+7.2s c1 seed=42 book.sql".
func ParseStart(line string) (start driver.ScriptStart, ok bool) {
	m := scriptStartPattern.FindStringSubmatch(line)
	if m == nil {
		return start, false
	}
	at, errAt := time.ParseDuration(m[1])
	seed, errSeed := strconv.ParseInt(m[3], 10, 64)
	return driver.ScriptStart{At: at, Client: m[2], Seed: seed, Script: m[4]}, errAt == nil && errSeed == nil
}

// FormatSchedule returns the lines that ParseStart reads.
func FormatSchedule(starts []driver.ScriptStart) []string {
	lines := make([]string, len(starts))
	for i, s := range starts {
		lines[i] = fmt.Sprintf("T+%v %s seed=%d %s", s.At, s.Client, s.Seed, s.Script)
	}
	return lines
}

// ShrinkSchedule removes script runs, and then clients. keep reports whether a schedule still fails.
func ShrinkSchedule(starts []driver.ScriptStart, clients []string, keep func([]driver.ScriptStart) bool) {
	nemesis.Thin(starts, func(rest []driver.ScriptStart) bool {
		if !keep(rest) {
			return false
		}
		starts = rest
		return true
	})
	keep(onFirstClients(starts, clients))
}

// onFirstClients moves a schedule to the first clients, so that the others can be removed.
func onFirstClients(starts []driver.ScriptStart, clients []string) []driver.ScriptStart {
	var used []string
	moved := slices.Clone(starts)
	for i, s := range starts {
		if !slices.Contains(used, s.Client) {
			used = append(used, s.Client)
		}
		moved[i].Client = clients[slices.Index(used, s.Client)]
	}
	return moved
}
