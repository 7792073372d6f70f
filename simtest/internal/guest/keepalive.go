package guest

import (
	"time"

	"simulacrum/sim/network"
)

// The defaults and limits of Linux for keep-alives. Times are in seconds.
const (
	defaultKeepIdle, defaultKeepInterval, defaultKeepCount = 7200, 75, 9
	maxKeepTime, maxKeepCount                              = 32767, 127
)

// accepts reports whether Linux accepts a value for the option.
func (o socketOption) accepts(value uint32) bool {
	switch o {
	case optionKeepIdle, optionKeepInterval:
		return value >= 1 && value <= maxKeepTime
	case optionKeepCount:
		return value >= 1 && value <= maxKeepCount
	case optionUserTimeout:
		return int32(value) >= 0
	}
	return true
}

// keepAlive returns the settings that the socket's options select.
func (f *file) keepAlive() network.KeepAlive {
	if f.options[optionKeepAlive] == 0 {
		return network.KeepAlive{}
	}
	idle, _ := f.option(optionKeepIdle)
	interval, _ := f.option(optionKeepInterval)
	count, _ := f.option(optionKeepCount)
	k := network.KeepAlive{Idle: time.Duration(idle) * time.Second, Interval: time.Duration(interval) * time.Second, Count: int(count)}
	// TCP_USER_TIMEOUT replaces the count. Linux checks it before each probe but the first.
	if timeout := time.Duration(f.options[optionUserTimeout]) * time.Millisecond; timeout > 0 {
		k.Count = max(1, int((timeout-k.Idle+k.Interval-1)/k.Interval))
	}
	return k
}
