//go:build unix

package cputime

import (
	"syscall"
	"time"
)

// Used is the processor time since the program began; 0 where it is not to be had.
func Used() time.Duration {
	var u syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &u) != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
