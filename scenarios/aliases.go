package scenarios

import (
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/spec"
)

// The types that all systems share are defined below simtest. These are other names for them.
type (
	Region    = spec.Region
	Faults    = spec.Faults
	Clocks    = spec.Clocks
	Disk      = spec.Disk
	Network   = spec.Network
	Knobs     = spec.Knobs
	Duration  = spec.Duration
	Bytes     = spec.Bytes
	Percent   = spec.Percent
	Setting   = spec.Setting
	KnobValue = spec.KnobValue
	NameError = spec.NameError
	RoundTrip = spec.RoundTrip

	Lead       = harness.Lead
	ProbeCount = harness.ProbeCount
)

// SettingOf returns a value of a knob.
//
// Deprecated: use [spec.SettingOf].
func SettingOf(k *env.Knob, n int64) Setting { return spec.SettingOf(k, n) }

// ReadText reads a scenario or a plan.
//
// Deprecated: use [nemesis.ReadText].
func ReadText(file string) (string, error) { return nemesis.ReadText(file) }
