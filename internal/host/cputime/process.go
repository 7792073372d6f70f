package cputime

import (
	"bytes"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
	"time"
)

// Of returns the processor time of a running process and of its descendants. Only on Linux
// does it include the descendants that have ended.
func Of(pid int) (time.Duration, error) {
	if runtime.GOOS != "linux" {
		return fromPS(pid)
	}
	const tick = 10 * time.Millisecond
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	var total time.Duration
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	for _, f := range fields[11:15] { // utime, stime, and both for children that have ended
		n, err := strconv.ParseInt(f, 10, 64)
		if err != nil {
			return 0, err
		}
		total += time.Duration(n) * tick
	}
	children, err := os.ReadFile(fmt.Sprintf("/proc/%[1]d/task/%[1]d/children", pid))
	for _, f := range strings.Fields(string(children)) {
		child, _ := strconv.Atoi(f)
		t, _ := Of(child) // it may have ended just now
		total += t
	}
	return total, err
}
