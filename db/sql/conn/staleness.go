package conn

import (
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// boundedStaleness replaces with_max_staleness(interval) or with_min_timestamp(timestamp) by the newest
// timestamp within the bound that the nearest replica of the query's first table has closed. If there is
// none, the leaseholder serves the read at the bound. Other expressions are returned unchanged.
func (c *Conn) boundedStaleness(t env.Task, s tree.Statement, x tree.Expr) (tree.Expr, error) {
	f, ok := x.(*tree.Func)
	if !ok {
		return x, nil
	}
	name := f.Name[len(f.Name)-1]
	if name != "with_max_staleness" && name != "with_min_timestamp" {
		return x, nil
	}
	if len(f.Args) != 1 {
		return nil, sqlstate.New(sqlstate.FeatureNotSupported, "%s() takes one argument here", name).At(x.Position()).
			WithHint("If the nearest replica is too far behind, the leaseholder serves the read.")
	}
	if c.state.State().InBlock() {
		return nil, sqlstate.New(sqlstate.ActiveTransaction, "cannot use a bounded staleness query in a transaction").At(x.Position())
	}
	now := c.s.cfg.Clock.Now()
	bound, err := c.timestampOf(t, f.Args[0], now)
	if err != nil && name == "with_min_timestamp" {
		bound, err = c.evaluateTimestamp(t, f.Args[0])
	}
	if err != nil {
		return nil, err
	}
	if name == "with_max_staleness" { // the interval counts backwards
		back := time.Duration(bound.Wall - now.Wall)
		if back < 0 {
			return nil, sqlstate.New(sqlstate.InvalidParameterValue, "interval duration for with_max_staleness must be greater or equal to 0").At(x.Position())
		}
		bound = now.Add(-back)
	}
	if now.Less(bound) {
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "timestamp for with_min_timestamp must be less than or equal to statement_timestamp()").At(x.Position())
	}
	// The catalog is read at the same timestamp as the table, so its replica must have closed that too.
	// Its descriptors are in table 1.
	at := now.Add(-followerReadLag) // newer reads would go to the leaseholder
	lower := func(k keys.Key) error {
		br, err := c.s.cfg.DB.Batch(t, kv.Header{NotBefore: bound}, &kv.GetRequest{Key: k})
		if err == nil {
			at = at.Backward(br.Timestamp).Forward(bound)
		}
		return err
	}
	if err := lower(keys.TablePrefix(1)); err != nil {
		return nil, err
	}
	if k := c.localKey(t, tree.FirstTable(s), at); k == nil {
		at = bound
	} else if err := lower(k); err != nil {
		return nil, err
	}
	return &tree.StrLit{Pos: tree.Pos(x.Position()), Value: formatHLC(at)}, nil
}

// evaluateTimestamp evaluates an expression such as now() - '10s'. It restarts the transaction, which
// has read the catalog for that and must now read at another time.
func (c *Conn) evaluateTimestamp(t env.Task, x tree.Expr) (hlc.Timestamp, error) {
	if c.txn.steps > 0 { // the restart would discard earlier statements
		return hlc.Timestamp{}, sqlstate.New(sqlstate.ActiveTransaction, "cannot use a bounded staleness query in a transaction").At(x.Position())
	}
	d, err := c.evaluate(t, []tree.Expr{x}, []*types.Type{types.TimestampTZType})
	if err == nil {
		err = c.restart(t, sqlstate.ErrRetry, nil)
	}
	if err != nil {
		return hlc.Timestamp{}, err
	}
	at, ok := d[0].(types.TimestampTZ)
	if !ok {
		return hlc.Timestamp{}, sqlstate.New(sqlstate.InvalidParameterValue, "with_min_timestamp() needs a timestamp, not NULL").At(x.Position())
	}
	return c.s.hlcAt(x, at)
}

// localKey returns a key of the table in the gateway's region, by the catalog at a time, or nil.
func (c *Conn) localKey(t env.Task, ref *tree.TableRef, at hlc.Timestamp) keys.Key {
	var table *catalog.Table
	err := c.s.cfg.DB.Txn(t, func(tx *kv.TxnHandle) error {
		if err := tx.FixTimestamp(t, at); err != nil {
			return err
		}
		cat, err := c.s.catalogs.Open(t, tx, &c.vars.Schema, nil)
		if err == nil {
			table, _ = cat.Table(ref.Name)
		}
		return err
	})
	if err != nil || table == nil || len(table.Indexes) == 0 {
		return nil
	}
	return schema.RegionStart(table, table.Primary(), c.vars.Eval.Region)
}
