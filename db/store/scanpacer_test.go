package store

import (
	"fmt"
	"testing"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/sim/env"
)

// pausingTask counts the pauses of a scan.
type pausingTask struct {
	env.Task
	pauses int
}

func (p *pausingTask) Sleep(time.Duration) error {
	p.pauses++
	return nil
}

func TestBackgroundScansPause(t *testing.T) {
	g := newGCWorld(t, nil)
	defer g.w.s.Close()
	const steps, perStep = 4, 32
	key := func(i int) keys.Key { return fmt.Appendf(nil, "k%03d", i) }
	g.write(func(w *mvcc.Writer) {
		for i := range steps * perStep {
			w.PutNew(key(i), txnSecond(50), nil)
			w.PutNew(key(i), txnSecond(60), make([]byte, scanStep/perStep))
		}
	})

	task, garbage := &pausingTask{}, 0
	c := collection{q: &g.s.gc, pacer: &scanPacer{s: g.s, t: task}, reader: g.s.cfg.Engine, desc: g.desc, threshold: txnSecond(90), mayHide: true,
		send: func(req *kv.GCRequest) *kv.Error {
			garbage += len(req.Keys)
			return nil
		}}
	if err := c.run(); err != nil || garbage != steps*perStep || task.pauses < steps-1 {
		t.Errorf("GC found %d keys in %d pauses, error %v", garbage, task.pauses, err)
	}

	task = &pausingTask{}
	pacer := &scanPacer{s: g.s, t: task}
	if k, err := findSplitKey(pacer, g.s.cfg.Engine, g.desc); err != nil || !k.Equal(key(steps*perStep/2)) || task.pauses < steps {
		t.Errorf("the split key is %s after %d pauses, error %v", k, task.pauses, err)
	}
	g.s.stopped = true
	if _, err := findSplitKey(pacer, g.s.cfg.Engine, g.desc); err == nil || g.s.readFailed(err).Kind != kv.Timeout {
		t.Errorf("a scan of a stopped store returned %v", err)
	}
}
