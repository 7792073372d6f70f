package conn

import (
	"math"
	"slices"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// alterUnversioned runs the commands of ALTER TABLE and ALTER INDEX that change no descriptor. done is false for all others.
func (c *Conn) alterUnversioned(t env.Task, s *tree.AlterTable) (done bool, err error) {
	if len(s.Commands) != 1 {
		return false, nil
	}
	switch s.Commands[0].(type) {
	case *tree.SplitAt, *tree.Relocate, *tree.Scatter, *tree.InjectStatistics:
	default:
		return false, nil
	}
	if err := c.begin(t, false); err != nil {
		return true, err
	}
	if c.txn.readOnly {
		return true, sqlstate.New(sqlstate.ReadOnlyTransaction, "cannot execute %s in a read-only transaction", schema.Tag(s))
	}
	open := c.newest
	if _, writes := s.Commands[0].(*tree.InjectStatistics); writes {
		open = c.forChange
	}
	cat, err := open(t)
	if err != nil {
		return true, err
	}
	tab, x, err := cat.Alterable(s)
	if err != nil && s.IfExists && slices.Contains([]sqlstate.Code{sqlstate.UndefinedTable, sqlstate.UndefinedObject}, sqlstate.CodeOf(err)) {
		return true, c.out.add(event{done: true, tag: schema.Tag(s)})
	}
	if err != nil {
		return true, err
	}
	index, err := row.IndexOf(tab, x)
	if err != nil {
		return true, err
	}
	switch n := s.Commands[0].(type) {
	case *tree.InjectStatistics:
		err = c.injectStatistics(t, cat, tab, n)
	case *tree.SplitAt:
		var at []keys.Key
		at, err = cat.SplitKeys(t, &internal{c: c, t: t, cat: cat}, tab, x, n)
		c.txn.splits = append(c.txn.splits, at...)
	case *tree.Relocate:
		err = c.relocate(t, cat, index, n)
	case *tree.Scatter:
		err = c.scatter(t, index, n)
	}
	if err != nil {
		return true, err
	}
	return true, c.out.add(event{done: true, tag: schema.Tag(s), data: true})
}

// Members is a Topology that can tell which nodes there are.
type Members interface {
	// Knows reports whether a node is, or was, in the cluster.
	Knows(n kv.NodeID) bool
}

// move says where the range of a key goes: the first store gets the lease.
type move struct {
	key    keys.Key
	stores []kv.StoreID
}

// relocate moves the replicas or the leases of the ranges that rows name. That happens at once, and no rollback undoes it. The allocator
// may move them again later.
func (c *Conn) relocate(t env.Task, cat *schema.Catalog, x *row.Index, s *tree.Relocate) error {
	if !cat.IsAdmin(c.session.User) {
		return sqlstate.New(sqlstate.InsufficientPrivilege, "only users with the admin role are allowed to relocate ranges")
	}
	p, err := c.plan(cat, &statement{tree: s.Rows}, nil)
	if err != nil {
		return err
	}
	var moves []move
	if _, _, err := c.execute(t, p, nil, func(b *types.Batch) error {
		for i := range b.N {
			m, err := c.moveOf(x, s, b, i)
			if err != nil {
				return err
			}
			moves = append(moves, m)
		}
		return nil
	}, false); err != nil {
		return err
	}
	if err := c.s.split(t, c.txn.splits); err != nil { // of earlier statements, which would wait for the commit
		return err
	}
	for _, m := range moves {
		if err := c.s.moveRange(t, m, s.Lease); err != nil {
			return err
		}
	}
	return nil
}

// moveOf reads one row of EXPERIMENTAL_RELOCATE.
func (c *Conn) moveOf(x *row.Index, s *tree.Relocate, b *types.Batch, at int) (m move, err error) {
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
		if values[i], err = types.Cast(v.Get(at), v.Type, to, &c.settings.Format, types.Explicit); err != nil {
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
		id, ok := d.(types.Int)
		if where, tells := c.s.cfg.Topology.(Members); !ok || id < 1 || id > math.MaxInt32 || tells && !where.Knows(kv.NodeID(id)) {
			return m, sqlstate.New(sqlstate.InvalidParameterValue, "%s names a store that is not in the cluster", name).WithHint("A store has the number of its node.")
		}
		if slices.Contains(m.stores, kv.StoreID(id)) {
			return m, sqlstate.New(sqlstate.InvalidParameterValue, "%s names store %d twice", name, id)
		}
		m.stores = append(m.stores, kv.StoreID(id))
	}
	m.key, err = x.AppendPrefix(nil, values[1:])
	return m, err
}

// A move that meets another change of its range, or a replica that has not caught up, is tried again so often, after such a pause.
const (
	placeTries = 20
	placePause = 250 * time.Millisecond
)

// moveRange gives a range voters on exactly the stores of a move, unless that is for the lease alone, and the lease to the first.
func (s *Server) moveRange(t env.Task, m move, leaseAlone bool) error {
	for try := 1; ; try++ {
		r, err := s.rangeAt(t, m.key)
		if err != nil {
			return err
		}
		if d, ok := r.Desc.Replica(m.stores[0]); leaseAlone && (!ok || kv.RoleOf(d.Type) != kv.RoleVoter) {
			return sqlstate.New(sqlstate.InvalidParameterValue, "store %d has no voting replica of range %d, and cannot get its lease", m.stores[0], r.Desc.RangeID)
		}
		if changes := changesTo(&r.Desc, m.stores); !leaseAlone && len(changes) > 0 {
			_, err = s.cfg.DB.Batch(t, kv.Header{}, &kv.AdminChangeReplicasRequest{Key: m.key, Generation: r.Desc.Generation, Changes: changes, LeaseTo: m.stores[0]})
		}
		if err == nil {
			_, err = s.cfg.DB.Batch(t, kv.Header{}, &kv.TransferLeaseRequest{Key: m.key, Target: m.stores[0]})
		}
		if err == nil {
			return nil
		}
		if try == placeTries {
			return sqlstate.New(sqlstate.RangeUnavailable, "range %d cannot be relocated: %s", r.Desc.RangeID, err)
		}
		if err := t.Sleep(placePause); err != nil {
			return err
		}
	}
}

// changesTo make the stores the voters of a range. Replicas that do not vote stay.
func changesTo(d *kv.RangeDescriptor, stores []kv.StoreID) (changes []kv.ReplicaChange) {
	for _, id := range stores {
		if r, ok := d.Replica(id); !ok || r.Type != kv.VoterFull {
			changes = append(changes, kv.ReplicaChange{NodeID: kv.NodeID(id), StoreID: id, To: kv.RoleVoter})
		}
	}
	for _, r := range d.Replicas {
		if r.Type != kv.NonVoter && !slices.Contains(stores, r.StoreID) {
			changes = append(changes, kv.ReplicaChange{NodeID: r.NodeID, StoreID: r.StoreID, To: kv.RoleNone})
		}
	}
	return changes
}

// rangeAt asks the leaseholder about the range that has a key.
func (s *Server) rangeAt(t env.Task, k keys.Key) (*kv.RangeStatsResponse, error) {
	br, err := s.cfg.DB.Batch(t, kv.Header{}, &kv.RangeStatsRequest{Key: k})
	if err != nil {
		return nil, err
	}
	return br.Responses[0].(*kv.RangeStatsResponse), nil
}

// scatter deals the leases of an index's ranges out among their voters: each goes to the one that has got the fewest. Replicas stay where the
// allocator has put them, which knows the constraints. A lease that cannot move now stays too.
func (c *Conn) scatter(t env.Task, x *row.Index, s *tree.Scatter) error {
	span := x.Span()
	if s.From != nil {
		from, err := c.keyOf(t, x, s.From, "SCATTER")
		if err != nil {
			return err
		}
		to, err := c.keyOf(t, x, s.To, "SCATTER")
		if err != nil {
			return err
		}
		if span = (keys.Span{Key: from, EndKey: to.PrefixEnd()}); to.Less(from) {
			span = keys.Span{Key: to, EndKey: from.PrefixEnd()}
		}
	}
	if err := c.s.split(t, c.txn.splits); err != nil {
		return err
	}
	got := map[kv.StoreID]int{}
	for at := span.Key; at.Less(span.EndKey); {
		r, err := c.s.rangeAt(t, at)
		if err != nil {
			return err
		}
		var to kv.StoreID
		for _, d := range r.Desc.Replicas {
			if d.Type == kv.VoterFull && (to == 0 || got[d.StoreID] < got[to]) {
				to = d.StoreID
			}
		}
		if _, err := c.s.cfg.DB.Batch(t, kv.Header{}, &kv.TransferLeaseRequest{Key: at, Target: to}); err == nil {
			got[to]++
		}
		at = r.Desc.EndKey
	}
	return nil
}

// keyOf is the key that begins with the values of expressions.
func (c *Conn) keyOf(t env.Task, x *row.Index, list []tree.Expr, statement string) (keys.Key, error) {
	if len(list) > x.KeyColumns() {
		return nil, sqlstate.New(sqlstate.SyntaxError, "too many columns in %s data", statement)
	}
	want := make([]*types.Type, len(list))
	for i := range want {
		want[i] = x.KeyColumn(i).Type
	}
	values, err := c.evaluate(t, list, want)
	if err != nil {
		return nil, err
	}
	return x.AppendPrefix(nil, values)
}
