package live

import (
	"slices"
	"time"

	"simulacrum/internal/app/outside"
	"simulacrum/scenarios"
)

// While a statement runs, the host's clock is read at intervals of a tenth of the time since the last
// request, within these bounds. A long wait then adds few lines to the recording.
const minReadingInterval, maxReadingInterval = 2 * time.Millisecond, 250 * time.Millisecond

// hostReadings decides when the host's time becomes an input.
type hostReadings struct {
	enabled           bool
	last, lastRequest time.Time
}

// usesHostClock reports whether SQL gets the host's time. A session that continues a recording keeps
// the clock that its rows were written with.
func (cfg *Config) usesHostClock(sc *scenarios.Scenario) bool {
	if slices.ContainsFunc(cfg.Past, func(in outside.Input) bool { return in.Kind == outside.Clock }) {
		return true
	}
	return cfg.HostClock && sc.Epoch == 0 && sc.Dialect == scenarios.DialectPostgres && cfg.Pace.speed() == 1
}

// add puts a reading before the inputs of one moment, if one is due. It is taken after their
// requests arrive, so now() is never before a time that a client has sent.
func (r *hostReadings) add(inputs []outside.Input, awaited bool) []outside.Input {
	if !r.enabled {
		return inputs
	}
	now := time.Now()
	if slices.ContainsFunc(inputs, func(in outside.Input) bool { return in.Kind == outside.Bytes }) {
		r.lastRequest = now
	} else if !awaited || now.Sub(r.last) < min(max(now.Sub(r.lastRequest)/10, minReadingInterval), maxReadingInterval) {
		return inputs
	}
	r.last = now
	return slices.Insert(inputs, 0, outside.Input{Kind: outside.Clock, N: now.UnixMicro()})
}
