package flow

import "simulacrum/sim/env"

const maxMessageBytes = 256 << 10

var knobMessageBytes = &env.Knob{Name: "sql.flow.message.bytes", Default: maxMessageBytes, Min: 1, Max: maxMessageBytes,
	Doc: "bytes of rows in the first message of a remote part of a query; later messages double"}

// Knobs lists the tunables of the package.
func Knobs() []*env.Knob { return []*env.Knob{knobMessageBytes} }
