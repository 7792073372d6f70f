package layertest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"simulacrum/sim/env"
)

// concurrentCloses is an Engine whose rounds commit one batch, and close the store in two tasks.
type concurrentCloses struct {
	Engine
	overtaken bool // a call has woken in an engine that the other had closed
}

func (x *concurrentCloses) Round(t env.Task, e env.Env, rng *rand.Rand) (calls int, err error) {
	x.task, x.env, x.rng = t, e, rng
	x.keyCount, x.deleteRangeOneIn, x.sizeClasses = engineKeys, 6, 5
	x.newStore()
	x.drawWriteErrors()
	x.open()
	x.commit()
	x.makeDurable("close in two tasks", x.closeConcurrently)
	x.storeEnv.cancelTasks()
	x.overtaken = x.overtaken || slices.ContainsFunc(x.lines, func(l logLine) bool {
		return strings.Contains(fmt.Sprintf(l.format, l.args...), "closed while waiting")
	})
	return 1, x.err
}

func TestCloseFinishesWithinAWaitOfAnother(t *testing.T) {
	x := &concurrentCloses{}
	runRounds(t, x, 30)
	if !x.overtaken {
		t.Error("no call of Close has woken after the other had finished")
	}
}
