package session

import (
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/db/rpc"
	"simulacrum/sim/env"
)

// Remote is a kv.TxnStarter for clients outside the cluster: transactions are
// coordinated by a gateway node, at which each has a session. There is one for each
// incarnation of a client: a later one is taken for proof that the earlier is gone.
type Remote struct {
	p        env.Process
	node     *rpc.Node
	gateways *kvclient.Gateways
	id       ID // of the session begun last
	// answered is the gateway that answered last; "" if it is not known to answer. With
	// that one a transaction begins with its first step, and not before.
	answered    string
	incarnation int64 // of answered

	timeout, begin, pause, idle time.Duration
}

// NewRemote returns a Remote that enters the cluster by the gateways' choice.
func NewRemote(p env.Process, n *rpc.Node, gateways *kvclient.Gateways) *Remote {
	return &Remote{
		p: p, node: n, gateways: gateways,
		id:      ID{Born: p.Mono(), Lot: p.Rand("session").Uint64()},
		timeout: env.Duration(p, knobTimeout), begin: env.Duration(p, knobBegin), pause: env.Duration(p, knobPause),
		idle: env.Duration(p, knobIdle),
	}
}

var _ kv.TxnStarter = (*Remote)(nil)

// Begin implements kv.TxnStarter. See BeginTxn.
func (r *Remote) Begin(t env.Task, o kv.TxnOptions) (kv.TxnSender, *kv.Error) {
	c, err := r.BeginTxn(t, o)
	if err != nil {
		return nil, err
	}
	return c, nil
}

// BeginTxn begins a transaction at the current gateway, or at the next one that
// answers. It ends by t's deadline, or in the time that the knobs give. A gateway that
// is known to answer is not asked for it: the transaction begins with its first step.
func (r *Remote) BeginTxn(t env.Task, o kv.TxnOptions) (*Txn, *kv.Error) {
	c := &Txn{r: r, options: o}
	c.busy.Free = 1
	if r.answered != "" && r.answered == r.gateways.Current() {
		r.id.Number++
		c.endpoint, c.incarnation, c.id = r.answered, r.incarnation, r.id
		c.txn = &kv.Txn{TxnMeta: kv.TxnMeta{Priority: o.Priority}}
		return c, nil
	}
	if err := c.begin(t); err != nil {
		return nil, err
	}
	return c, nil
}

// attempts is how often a step is sent at most. The first repetition gets through
// after a broken connection, the last one when a node was too slow to notice that.
const attempts = 3

// ask sends a step until it is answered. All attempts have the same number, so the step is executed
// at most once. unsure reports whether an unanswered attempt may have been executed; last is then
// the error of that attempt.
func (r *Remote) ask(t env.Task, endpoint string, q *request, left time.Duration) (p *response, unsure bool, last error) {
	deadline := r.p.Mono() + left
	for try := 1; ; try++ {
		sent := *q
		sent.Left, sent.Again = max(answerIn(left), 1), unsure
		m, err := r.node.Call(t, endpoint, Kind, &sent, left)
		if err == nil {
			p := m.(*response)
			r.answered, r.incarnation = endpoint, p.Incarnation
			return p, unsure, nil
		}
		if !unsure {
			unsure, last = rpc.MaybeSent(err), err
		}
		// Each attempt at a silent gateway costs a ping time-out, and another gateway can run the
		// transaction again. But only this one knows the outcome of a commit that it may have received.
		if rpc.IsSilence(err) && r.gateways.Len() > 1 && !(unsure && q.commits()) {
			return nil, unsure, last
		}
		left = deadline - r.p.Mono() - r.pause
		if try == attempts || left <= 0 || t.Sleep(r.pause) != nil {
			return nil, unsure, last
		}
	}
}

// answerIn is the part of the time left that the gateway gets, so that its answer
// still arrives.
func answerIn(left time.Duration) time.Duration { return left - left/16 }

// left is the time for a step: what is asked for, or a default, and no more than t has.
func (r *Remote) left(t env.Task, asked time.Duration) time.Duration {
	if asked <= 0 {
		asked = r.timeout
	}
	now := r.p.Mono()
	return env.DeadlineBy(t, now+asked) - now
}

// leave moves on from a gateway that does not answer, or will not.
func (r *Remote) leave(endpoint string) {
	if r.answered == endpoint {
		r.answered = ""
	}
	r.gateways.Leave(endpoint)
}

// rollbackRetryPause is the time between two series of attempts to roll an abandoned session back.
const rollbackRetryPause = time.Second

// abandon rolls a session back in the background, since its client will not use it again. It retries until
// the gateway must have found the session idle, so that its locks do not outlast a partition.
func (r *Remote) abandon(endpoint string, id ID, incarnation int64) {
	q := &request{ID: id, Incarnation: incarnation, Action: actRollback}
	r.p.Go("session rollback", func(t env.Task) {
		for end := r.p.Mono() + r.idle; r.p.Mono() < end; {
			if _, _, err := r.ask(t, endpoint, q, r.timeout); err == nil || t.Sleep(rollbackRetryPause) != nil {
				return
			}
		}
	})
}
