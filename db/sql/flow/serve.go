package flow

import (
	"errors"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rpc"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Config is what flows of one node need.
type Config struct {
	Env  env.Env
	RPC  *rpc.Node
	DB   *kv.DB // whose reads go through this node's router
	Node kv.NodeID
	// Holder is the node that has the lease of a key's range, by what this node knows; 0: it is not known. Forget has it looked for anew.
	Holder func(k keys.Key) kv.NodeID
	Forget func(k keys.Key)
	// Address is where a node is; "" if that is not known.
	Address func(n kv.NodeID) string
}

// Flows runs parts of plans for other nodes, and has them run parts for this one.
type Flows struct {
	cfg     Config
	total   Total
	numbers uint64
	held    map[exchangeID]*held // rows that other nodes take
}

// Total is what the flows of a gateway cost by now.
type Total struct {
	Parts       int64 // that came to their end
	Interrupted int64
	Wire        int64 // bytes of requests and rows between nodes
	Read        int64 // bytes that other nodes read for them: without distribution these would have crossed the wire
}

// Plus is both together.
func (t Total) Plus(o Total) Total {
	return Total{t.Parts + o.Parts, t.Interrupted + o.Interrupted, t.Wire + o.Wire, t.Read + o.Read}
}

// Serve runs parts for the gateways that ask for it.
func Serve(cfg Config) *Flows {
	f := &Flows{cfg: cfg, held: map[exchangeID]*held{}}
	cfg.RPC.HandleStreams(Kind, f.serve)
	return f
}

// Total is what the flows of this gateway cost by now.
func (f *Flows) Total() Total { return f.total }

// errUnwanted ends a part whose gateway has closed the stream, or is gone.
var errUnwanted = errors.New("the gateway does not wait for the rows any more")

// part is one part of a plan that this node runs.
type part struct {
	t      env.Task
	stream *rpc.Stream
	rows   int64
	// messageBytes is the size at which the next message is sent.
	messageBytes int64
}

// serve runs one part, and sends its rows and how it ended.
func (f *Flows) serve(t env.Task, _ string, stream *rpc.Stream, first env.Message) {
	q, ok := first.(*Request)
	if !ok {
		return
	}
	if q.Left > 0 {
		t.SetDeadline(f.cfg.Env.Mono() + q.Left)
	}
	f.cfg.Env.Probe(ProbePart)
	p := &part{t: t, stream: stream, messageBytes: f.cfg.Env.Knob(knobMessageBytes)}
	began := f.cfg.Env.Mono()
	run := f.run
	if len(q.Hash) > 0 {
		run = f.exchange
	}
	reads, err := run(p, q)
	end := &End{Rows: p.rows, Nanos: int64(f.cfg.Env.Mono() - began), Reads: reads, Moved: f.moved(q)}
	var own *sqlstate.Error
	switch {
	case err == nil:
	case errors.Is(err, errUnwanted):
		return
	case errors.As(err, &own) && own.Code != sqlstate.Internal && own.Cause == nil:
		end = &End{Err: own}
	default:
		end = &End{Other: err.Error()}
	}
	f.cfg.Env.Probe(ProbeEnd)
	stream.Send(t, &Response{End: end})
}

func (f *Flows) run(p *part, q *Request) (*kv.LeafReads, error) {
	return f.execute(p, q, func(*plan.Plan) (func(b *types.Batch) error, error) { return p.send, nil })
}

// execute runs a part, and hands its rows to what out returns.
func (f *Flows) execute(p *part, q *Request, out func(*plan.Plan) (func(b *types.Batch) error, error)) (*kv.LeafReads, error) {
	node, scan, err := plan.Decode(q.Part)
	if err != nil {
		return nil, err
	}
	tx, reads, err := f.cfg.DB.Leaf(q.Leaf)
	if err != nil {
		return nil, err
	}
	c := &exec.Context{Task: p.t, Env: f.cfg.Env, Txn: tx, Budget: &exec.Budget{Limit: q.Memory},
		Eval: &scalar.Context{Settings: &q.Settings, TxnStart: q.TxnStart, StatementStart: q.StatementStart}}
	c.Eval.Pacer = &scalar.Pacer{Env: c.Env, Task: &c.Task}
	c.Scan, c.Share, c.Wanted = scan, q.Spans, p.wanted
	c.Bucket, c.Buckets, c.Gather = q.Bucket, q.Buckets, f.Gather
	whole := &plan.Plan{Root: node}
	give, err := out(whole)
	if err != nil {
		return nil, err
	}
	if _, _, err := c.Run(whole, exec.RunOptions{Out: give}); err != nil {
		return nil, err
	}
	return reads(), nil
}

// moved is the beginnings of the spans whose leases are on other nodes, as the reads have shown.
func (f *Flows) moved(q *Request) (out []keys.Key) {
	for _, s := range q.Spans {
		if n := f.cfg.Holder(s.Key); n != 0 && n != f.cfg.Node && !q.Leaf.Txn.ReadTSFixed {
			out = append(out, s.Key)
		}
	}
	return out
}

func (p *part) wanted() error {
	if p.stream.Err() != nil {
		return errUnwanted
	}
	return nil
}

// send sends a batch, in parts if it is large.
func (p *part) send(b *types.Batch) error {
	from, size := 0, int64(0)
	for i := range b.N {
		for _, v := range b.Cols {
			size += v.RowMemory(i)
		}
		if size < p.messageBytes && i < b.N-1 {
			continue
		}
		if err := p.stream.Send(p.t, &Response{Rows: exec.EncodeRows(b, from, i+1)}); err != nil {
			if p.stream.Err() != nil {
				return errUnwanted
			}
			return err
		}
		p.rows += int64(i + 1 - from)
		from, size, p.messageBytes = i+1, 0, min(2*p.messageBytes, maxMessageBytes)
	}
	return nil
}

// left is the time until a task's deadline; 0 if it has none.
func left(t env.Task, now time.Duration) time.Duration {
	at := env.DeadlineBy(t, 0)
	if at == 0 {
		return 0
	}
	return max(at-now, 1)
}

// Probes lists the rare points of the room.
func Probes() []env.Probe { return []env.Probe{ProbePart, ProbeEnd, ProbeInterrupted} }

// Rare points of the room.
const (
	ProbePart        env.Probe = "sql flow: a part begins"
	ProbeEnd         env.Probe = "sql flow: a part is about to tell its end"
	ProbeInterrupted env.Probe = "sql flow: a part was interrupted"
)
