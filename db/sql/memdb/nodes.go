package memdb

import (
	"hash/crc32"
	"math"
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/internal/distribute"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// This file runs distributed plans without a network. It replaces package flow: plans and rows are
// still encoded and decoded, but the parts run one after another.

// distributed returns the plan that a cluster would run with distsql = always.
func (db *DB) distributed(c *exec.Context, p *plan.Plan) (*plan.Plan, error) {
	return distribute.Plan(p, &distribute.Config{
		Mode: distribute.Always, Args: c.Eval.Args, Spans: c.Spans, Shares: db.store.shares,
		Flow: func() uint64 { return 0 }, // each node reads the rows of an exchange again
	})
}

// nodeOf returns the node of the range that starts at a key. One of the three nodes has most ranges,
// so that even a small table gives one part several rows, and often another part none.
func nodeOf(start keys.Key) int32 {
	nodes := [...]int32{1, 1, 1, 2, 3}
	return nodes[crc32.ChecksumIEEE(start)%uint32(len(nodes))]
}

// shares divides spans among the nodes, as if a range started at each stored key.
func (s *store) shares(spans []keys.Span) (shares []plan.Share, _ error) {
	add := func(span keys.Span) {
		node := nodeOf(span.Key)
		i := slices.IndexFunc(shares, func(share plan.Share) bool { return share.Node == node })
		if i < 0 {
			i = len(shares)
			shares = append(shares, plan.Share{Node: node})
		}
		shares[i].Spans = append(shares[i].Spans, span)
	}
	for _, span := range spans {
		from, _ := s.search(span.Key.Next())
		to, _ := s.search(span.End())
		for _, e := range s.entries[from:max(from, to)] {
			if e.at(s.sequence()).exists && nodeOf(e.key) != nodeOf(span.Key) {
				add(keys.Span{Key: span.Key, EndKey: e.key})
				span.Key = e.key
			}
		}
		add(span)
	}
	return shares, nil
}

// stream is what one node has sent: batches, and then possibly an error.
type stream struct {
	batches []*types.Batch
	err     error
}

// streams implements exec.Sources.
type streams []stream

func (all streams) Next(_ *exec.Context, i int) (*types.Batch, error) {
	s := &all[i]
	if len(s.batches) == 0 {
		return nil, s.err
	}
	b := s.batches[0]
	s.batches = s.batches[1:]
	return b, nil
}

func (streams) Close() []exec.MeasuredPart { return nil }

// gather runs all parts of n. It implements exec.Context.Gather.
func gather(c *exec.Context, n *plan.Gather) (exec.Sources, error) {
	encoded, err := plan.Encode(n.Part, n.Scan, c.Eval.Args)
	if err != nil {
		return nil, err
	}
	part, scan, err := plan.Decode(encoded)
	if err != nil {
		return nil, err
	}
	all := make(streams, len(n.Shares))
	for i, share := range n.Shares {
		receive, err := all[i].receiver(c, n)
		if err != nil {
			return nil, err
		}
		// As on another node, there is no session and there are no arguments.
		remote := &exec.Context{Txn: c.Txn, Budget: c.Budget, Sizes: c.Sizes, TempFS: c.TempFS,
			Eval:    &scalar.Context{Settings: c.Eval.Settings, TxnStart: c.Eval.TxnStart, StatementStart: c.Eval.StatementStart},
			Divided: exec.Divided{Gather: gather, Scan: scan, Share: share.Spans, Bucket: i, Buckets: len(n.Shares)},
		}
		if c.Sizes.SpillBytes > 0 {
			// Operators start to spill between batches, and a node's share of a small table is seldom more than one.
			remote.Sizes.BatchRows = 1
		}
		_, _, all[i].err = remote.Run(&plan.Plan{Root: part}, exec.RunOptions{Out: receive})
	}
	return all, nil
}

// orderVerifier returns a check that the rows of successive batches have an order.
func orderVerifier(cols []plan.Col, order []plan.Order) plan.Verifier {
	if len(order) == 0 {
		return func(*types.Batch) error { return nil }
	}
	// The columns get new IDs, because those of partial aggregates are too large for a memo.ColSet.
	newID := func(id scalar.Col) scalar.Col {
		return scalar.Col(1 + slices.IndexFunc(cols, func(c plan.Col) bool { return c.ID == id }))
	}
	node := &plan.Base{Cols: slices.Clone(cols), Ordering: slices.Clone(order)}
	for i, c := range cols {
		node.Cols[i].ID = newID(c.ID)
	}
	for i, o := range order {
		node.Ordering[i].Col = newID(o.Col)
	}
	return (&memo.Props{Max: math.Inf(1)}).Verifier(node)
}

// receiver returns a function that appends to s the rows that are meant for the node of c. It checks
// that they have the order in which n merges them, since a wrong order seldom reaches the result.
func (s *stream) receiver(c *exec.Context, n *plan.Gather) (func(*types.Batch) error, error) {
	cols := n.Part.Base().Cols
	verifyOrder := orderVerifier(cols, n.Merge)
	receive := func(b *types.Batch) error {
		decoded, err := exec.DecodeBatch(exec.EncodeRows(b, 0, b.N), cols)
		if err != nil {
			return err
		}
		s.batches = append(s.batches, decoded)
		return verifyOrder(decoded)
	}
	if len(n.Hash) == 0 {
		return receive, nil
	}
	dealer, err := exec.NewDealer(cols, n.Hash, c.Buckets)
	return func(b *types.Batch) error {
		return dealer.Deal(b, func(bucket int, rows *types.Batch) error {
			if bucket != c.Bucket {
				return nil
			}
			return receive(rows)
		})
	}, err
}
