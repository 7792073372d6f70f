package program

import (
	"fmt"
	"strings"
	"time"

	"simulacrum/checker/history"
	"simulacrum/sim/env"
	"simulacrum/simtest"
	"simulacrum/simtest/world"
)

// The clients overwrite their usual keys within moments, which hides the loss of all data. So now and
// then one of them writes a new key, which nothing overwrites and which is read at the end of the run.

const (
	// onceInterval is the time between two such writes. It grows by that much after each onceGrowth
	// keys, so that a long run does not need many final reads.
	onceInterval = 500 * time.Millisecond
	onceGrowth   = 16
	// lagAllowance is the time between two final reads that have missed such a key.
	lagAllowance = time.Second
)

// onceKeys are the keys of a run that are written only once.
type onceKeys struct {
	acknowledged map[string]bool // has all of them; looked up only
	due          time.Duration   // of the next one, on the clock of the run
}

func onceKeysOf(c *simtest.Client) *onceKeys {
	return world.Shared(c.Env, "keys written once", func() *onceKeys { return &onceKeys{acknowledged: map[string]bool{}} })
}

// takeOnceKey returns a new key if one is due. Its number follows those of the usual keys. Requests
// that name no key have only one register, and so get none.
func (u *user) takeOnceKey(c *simtest.Client) (key string, due bool) {
	once, now := onceKeysOf(c), c.Mono()-c.Start()
	hasKeys := strings.Contains(u.Read, "{key}") && strings.Contains(u.Write, "{key}")
	// The usual keys come first, so that a short run has requests for them.
	if !hasKeys || len(usedKeys(c)) == 0 || len(once.acknowledged) > 0 && now < once.due {
		return "", false
	}
	n := len(once.acknowledged)
	key = fmt.Sprintf("k%d", u.keys+n)
	once.acknowledged[key] = false
	once.due = now + onceInterval*time.Duration(1+n/onceGrowth)
	return key, true
}

func (u *user) writeOnce(c *simtest.Client, conns *Conns, node, key string) {
	_, err := u.perform(c, conns, node, history.Action{F: history.Write, Key: key, Arg: uniqueValue(c)})
	onceKeysOf(c).acknowledged[key] = err == nil
}

// readBack reads a key that was written once, through the first of the nodes. If the write was not
// acknowledged, it reads nothing: some stores answer a read of an absent key with an error.
func (u *user) readBack(t env.Task, c *simtest.Client, conns *Conns, nodes []string, key string) error {
	if !onceKeysOf(c).acknowledged[key] {
		return nil
	}
	read := history.Action{F: history.Read, Key: key}
	value, err := u.perform(c, conns, nodes[0], read)
	if err != nil || !value.IsAbsent() {
		return err
	}
	// That is a violation. Whether the write is lost or the read was stale depends on the other nodes.
	if err := t.Sleep(lagAllowance); err != nil {
		return err
	}
	for _, node := range nodes {
		if value, err := u.perform(c, conns, node, read); err == nil && !value.IsAbsent() {
			break
		}
	}
	return nil
}
