package adversary

import (
	"fmt"

	"simulacrum/sim/env"
)

// SoloRound runs the clients of a solo round, and returns its steps.
func (x *Test) SoloRound(t env.Task) (steps string, err error) {
	x.drawRound(false)
	x.shapeSoloRound()
	x.steps = nil
	x.startClients()
	err = x.awaitTasks(t)
	for _, s := range x.steps {
		steps += fmt.Sprintf(s.format, s.args...) + "\n"
	}
	return steps, err
}
