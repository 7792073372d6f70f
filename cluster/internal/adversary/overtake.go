package adversary

import (
	"simulacrum/db/kv"
	"simulacrum/db/server"
	"simulacrum/sim/env"
)

const dropRangeChange env.Probe = env.BuggifyPrefix + "drop-range-change"

// overtake drops one of an operation's commands, and lets a write take its place in the log. The replicas
// must then reject the command when it is proposed again. Clients seldom write in that short time.
func (x *Test) overtake(t env.Task, id kv.RangeID, op operation) {
	node := x.leaseholderOf(id)
	r := x.replica(node, id)
	if r == nil {
		return
	}
	key := x.keyIn(r.Desc())
	// At a rate of 100 %, only the first command of an operation would be dropped.
	drops := x.Cluster.Buggify(x.machine(node).Name(), dropRangeChange, always/2)
	done := x.startOperation(adversaryTask, id, op)
	x.await(t, requestLimit, func() bool { return drops.Count() > 0 || done() })
	drops.Heal()
	if drops.Count() == 0 {
		return
	}
	x.log("a write overtakes a %s of r%d", op.name, id)
	x.await(t, requestLimit, x.spawn(func(t env.Task, s *server.Server) {
		c := x.begin(t, s, kv.TxnOptions{})
		_ = c.commit(&kv.PutRequest{Key: key, Value: x.newValue()}) // the attempt has the outcome
		c.tx.Rollback(t)
	}))
}
