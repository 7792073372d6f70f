package conn

import (
	"slices"

	"simulacrum/db/sql/internal/admin"
	"simulacrum/db/sql/internal/distribute"
	"simulacrum/sim/env"
)

var (
	knobResultBuffer = &env.Knob{Name: "sql.results.buffer.bytes", Default: 16 << 10, Min: 64, Max: 16 << 10,
		Doc: "default of results_buffer_size: how many bytes of results are buffered so that a transaction can be retried"}
	knobCachedStatements = &env.Knob{Name: "sql.cache.statements", Default: 1000, Min: 1, Max: 1000,
		Doc: "how many statements a connection caches by their text"}
	knobCopyRows = &env.Knob{Name: "sql.copy.rows", Default: 1000, Min: 1, Max: 1000,
		Doc: "how many rows COPY FROM inserts at a time"}
	knobCopyBytes = &env.Knob{Name: "sql.copy.read.bytes", Default: 64 << 10, Min: 16, Max: 64 << 10,
		Doc: "size of the read buffer of COPY FROM, in bytes"}
	knobMessageBytes = &env.Knob{Name: "sql.results.message.bytes", Default: 1 << 20, Min: 256, Max: 1 << 20,
		Doc: "about how many bytes of rows one message to a simulated client carries"}
)

// Knobs returns the tunables of this package, and of the internal packages that it uses.
func Knobs() []*env.Knob {
	own := []*env.Knob{knobResultBuffer, knobCachedStatements, knobCopyRows, knobCopyBytes, knobMessageBytes}
	return slices.Concat(distribute.Knobs(), own, admin.Knobs())
}
