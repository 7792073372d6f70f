//go:build !linux

package realrun

import "simulacrum/simtest/run"

type cores struct{}

func reserveCore() (*cores, error) {
	return nil, &run.UsageError{What: "only Linux can confine real nodes to one core", Remedy: "remove shared from [hardware]"}
}

func (*cores) onReserved(start func()) { start() }

func (*cores) release() {}
