package admin

import (
	"math"
	"slices"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Split splits ranges at the given keys.
func Split(t env.Task, db *kv.DB, at []keys.Key) error {
	for _, k := range at {
		if _, err := db.Batch(t, kv.Header{}, &kv.AdminSplitRequest{Key: k, SplitKey: k}); err != nil {
			return sqlstate.New(sqlstate.RangeUnavailable, "the range cannot be split").WithReason(err)
		}
	}
	return nil
}

// move names the stores for the range that contains a key. The first store gets the lease.
type move struct {
	key    keys.Key
	stores []kv.StoreID
}

// Relocate runs EXPERIMENTAL_RELOCATE, which moves replicas or leases immediately. The allocator may
// move them again later.
func (c *Context) Relocate(x *row.Index, s *tree.Relocate) error {
	if !c.Catalog.IsAdmin(c.User) {
		return sqlstate.New(sqlstate.InsufficientPrivilege, "only users with the admin role are allowed to relocate ranges")
	}
	var moves []move
	if err := c.Exec.Query(s.Rows, func(b *types.Batch) error {
		for i := range b.N {
			m, err := c.moveOf(x, s, b, i)
			if err != nil {
				return err
			}
			moves = append(moves, m)
		}
		return nil
	}); err != nil {
		return err
	}
	if err := Split(c.Task, c.DB, c.PendingSplits); err != nil { // the moves may name these ranges
		return err
	}
	for _, m := range moves {
		if err := c.moveRange(m, s.Lease); err != nil {
			return err
		}
	}
	return nil
}

// moveOf parses one input row of EXPERIMENTAL_RELOCATE.
func (c *Context) moveOf(x *row.Index, s *tree.Relocate, b *types.Batch, at int) (m move, err error) {
	name, first := "EXPERIMENTAL_RELOCATE", types.ArrayOf(types.IntType)
	if s.Lease {
		name, first = name+" LEASE", types.IntType
	}
	if len(b.Cols) == 0 {
		return m, sqlstate.New(sqlstate.SyntaxError, "no columns in %s data", name)
	}
	if len(b.Cols)-1 > x.KeyColumns() {
		return m, sqlstate.New(sqlstate.SyntaxError, "too many columns in %s data", name)
	}
	values := make([]types.Datum, len(b.Cols))
	for i, v := range b.Cols {
		to := first
		if i > 0 {
			to = x.KeyColumn(i - 1).Type
		}
		if values[i], err = types.Cast(v.Get(at), v.Type, to, c.Format, types.Explicit); err != nil {
			return m, err
		}
	}
	stores := values[:1]
	if a, ok := values[0].(*types.Array); ok {
		stores = a.Items
	}
	if len(stores) == 0 {
		return m, sqlstate.New(sqlstate.InvalidParameterValue, "empty relocation array for %s", name)
	}
	for _, d := range stores {
		id, _ := d.(types.Int)
		member, err := c.isInCluster(int64(id))
		if err != nil {
			return m, err
		}
		if !member {
			return m, sqlstate.New(sqlstate.InvalidParameterValue, "%s names a store that is not in the cluster", name).WithHint("The only store of a node has the number of the node.")
		}
		if slices.Contains(m.stores, kv.StoreID(id)) {
			return m, sqlstate.New(sqlstate.InvalidParameterValue, "%s names store %d twice", name, id)
		}
		m.stores = append(m.stores, kv.StoreID(id))
	}
	m.key, err = x.AppendPrefix(nil, values[1:])
	return m, err
}

// isInCluster reports whether the node of a store is or was in the cluster.
func (c *Context) isInCluster(store int64) (bool, error) {
	if store < 1 || store > math.MaxInt32 {
		return false, nil
	}
	node := kv.StoreID(store).Node()
	if c.KnowsNode == nil || c.KnowsNode(node) {
		return true, nil
	}
	// A gateway that has just restarted may not have heard of the node yet.
	record, err := c.DB.Get(c.Task, keys.NodeLivenessKey(node))
	if err != nil {
		return false, sqlstate.New(sqlstate.RangeUnavailable, "the liveness record of node %d cannot be read", node).WithReason(err)
	}
	return record.Exists, nil
}

// A move can fail because of a concurrent change of the range or a lagging replica, so it is retried.
const (
	moveAttempts = 20
	movePause    = 250 * time.Millisecond
)

// moveRange places the voters of a range on exactly the stores of a move, unless leaseOnly is set,
// and transfers the lease to the first store.
func (c *Context) moveRange(m move, leaseOnly bool) error {
	for try := 1; ; try++ {
		r, err := c.rangeAt(m.key)
		if err != nil {
			return err
		}
		if d, ok := r.Desc.Replica(m.stores[0]); leaseOnly && (!ok || kv.RoleOf(d.Type) != kv.RoleVoter) {
			return sqlstate.New(sqlstate.InvalidParameterValue, "store %d has no voting replica of range %d, and cannot get its lease", m.stores[0], r.Desc.RangeID)
		}
		if changes := changesTo(&r.Desc, m.stores); !leaseOnly && len(changes) > 0 {
			_, err = c.DB.Batch(c.Task, kv.Header{}, &kv.AdminChangeReplicasRequest{Key: m.key, Generation: r.Desc.Generation, Changes: changes, LeaseTo: m.stores[0]})
		}
		if err == nil {
			_, err = c.DB.Batch(c.Task, kv.Header{}, &kv.TransferLeaseRequest{Key: m.key, Target: m.stores[0]})
		}
		if err == nil {
			return nil
		}
		if try == moveAttempts {
			return sqlstate.New(sqlstate.RangeUnavailable, "range %d cannot be relocated", r.Desc.RangeID).WithReason(err)
		}
		if err := c.Task.Sleep(movePause); err != nil {
			return err
		}
	}
}

// changesTo returns the changes that make the stores the voters of a range. Non-voters stay.
func changesTo(d *kv.RangeDescriptor, stores []kv.StoreID) (changes []kv.ReplicaChange) {
	for _, id := range stores {
		if r, ok := d.Replica(id); !ok || r.Type != kv.VoterFull {
			changes = append(changes, kv.ReplicaChange{NodeID: id.Node(), StoreID: id, To: kv.RoleVoter})
		}
	}
	for _, r := range d.Replicas {
		if r.Type != kv.NonVoter && !slices.Contains(stores, r.StoreID) {
			changes = append(changes, kv.ReplicaChange{NodeID: r.NodeID, StoreID: r.StoreID, To: kv.RoleNone})
		}
	}
	return changes
}

// rangeAt returns the descriptor and size of the range that contains a key.
func (c *Context) rangeAt(k keys.Key) (*kv.RangeStatsResponse, error) {
	br, err := c.DB.Batch(c.Task, kv.Header{}, &kv.RangeStatsRequest{Key: k})
	if err != nil {
		return nil, err
	}
	return br.Responses[0].(*kv.RangeStatsResponse), nil
}

// Scatter runs SCATTER. It transfers each lease of an index to the voter that has received the fewest
// so far, and skips leases that cannot move now. Replicas stay where the allocator has placed them.
func (c *Context) Scatter(x *row.Index, s *tree.Scatter) error {
	span := x.Span()
	if s.From != nil {
		from, err := c.keyOf(x, s.From, "SCATTER")
		if err != nil {
			return err
		}
		to, err := c.keyOf(x, s.To, "SCATTER")
		if err != nil {
			return err
		}
		if span = (keys.Span{Key: from, EndKey: to.PrefixEnd()}); to.Less(from) {
			span = keys.Span{Key: to, EndKey: from.PrefixEnd()}
		}
	}
	if err := Split(c.Task, c.DB, c.PendingSplits); err != nil {
		return err
	}
	leases := map[kv.StoreID]int{}
	for at := span.Key; at.Less(span.EndKey); {
		r, err := c.rangeAt(at)
		if err != nil {
			return err
		}
		var to kv.StoreID
		for _, d := range r.Desc.Replicas {
			if d.Type == kv.VoterFull && (to == 0 || leases[d.StoreID] < leases[to]) {
				to = d.StoreID
			}
		}
		if _, err := c.DB.Batch(c.Task, kv.Header{}, &kv.TransferLeaseRequest{Key: at, Target: to}); err == nil {
			leases[to]++
		}
		at = r.Desc.EndKey
	}
	return nil
}

// keyOf returns the index key prefix for the values of a list of expressions.
func (c *Context) keyOf(x *row.Index, list []tree.Expr, statement string) (keys.Key, error) {
	if len(list) > x.KeyColumns() {
		return nil, sqlstate.New(sqlstate.SyntaxError, "too many columns in %s data", statement)
	}
	want := make([]*types.Type, len(list))
	for i := range want {
		want[i] = x.KeyColumn(i).Type
	}
	values, err := c.Exec.Evaluate(list, want)
	if err != nil {
		return nil, err
	}
	return x.AppendPrefix(nil, values)
}
