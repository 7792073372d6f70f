package cputime

import (
	"syscall"
	"time"
)

// Used returns the processor time of this process since it began.
func Used() time.Duration {
	self, _ := syscall.GetCurrentProcess() // a constant
	var creation, exit, kernel, user syscall.Filetime
	_ = syscall.GetProcessTimes(self, &creation, &exit, &kernel, &user) // it fails only for invalid arguments
	return duration(kernel) + duration(user)
}

// duration converts a length of time. Filetime.Nanoseconds is for dates, and subtracts an epoch.
func duration(t syscall.Filetime) time.Duration {
	const tick = 100 * time.Nanosecond
	return time.Duration(uint64(t.HighDateTime)<<32|uint64(t.LowDateTime)) * tick
}
