package cputime

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
)

// Meter observes whether a process uses processor time. Watchdogs count only the intervals in
// which it does, so that a suspended process (Ctrl-Z, a debugger) is not taken for a busy one.
type Meter struct {
	pid  int
	last string
}

// NewMeter returns a Meter of the process with the given id.
func NewMeter(pid int) *Meter { return &Meter{pid: pid} }

// Advanced reports whether the process has used processor time since the last call. It reports
// true if the system offers no way to know.
func (m *Meter) Advanced() bool {
	now, last := m.read(), m.last
	m.last = now
	return now == "" || now != last
}

// read returns the processor time of the process in a form that is only good for comparison.
func (m *Meter) read() string {
	pid := strconv.Itoa(m.pid)
	if stat, err := os.ReadFile("/proc/" + pid + "/stat"); err == nil {
		// The name in parentheses may contain spaces. utime and stime are fields 14 and 15.
		fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
		if len(fields) > 12 {
			return fields[11] + " " + fields[12]
		}
	}
	out, _ := exec.Command("ps", "-o", "time=", "-p", pid).Output()
	return string(out)
}
