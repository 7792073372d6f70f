package conn

import (
	"strings"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// followerLag is how far back every replica may answer: the closed timestamp's lag, and some more.
const followerLag = 4800 * time.Millisecond

// asOfClause is the AS OF SYSTEM TIME of a query, which stands at its first table.
func asOfClause(s tree.Statement) tree.Expr {
	if t := tree.FirstTable(s); t != nil {
		return t.AsOf
	}
	return nil
}

// asOf has the transaction read at a time of the past.
func (c *Conn) asOf(t env.Task, x tree.Expr) error {
	now := c.s.cfg.Clock.Now()
	at, err := c.moment(x, now)
	if err != nil {
		return err
	}
	if now.Less(at) {
		return sqlstate.New(sqlstate.InvalidParameterValue, "AS OF SYSTEM TIME: cannot specify timestamp in the future")
	}
	if c.txn.ran > 0 || c.txn.cat != nil {
		return sqlstate.New(sqlstate.ActiveTransaction, "inconsistent AS OF SYSTEM TIME timestamp: the transaction has begun to read").WithHint("Use BEGIN AS OF SYSTEM TIME.")
	}
	if err := c.txn.tx.FixTimestamp(t, at); err != nil {
		return err
	}
	c.txn.fixed, c.txn.readOnly, c.txn.start = true, true, at.Wall/1000
	return nil
}

// moment is the time that AS OF SYSTEM TIME names: a timestamp, an interval before now, or nanoseconds since 1970 with a counter behind the point.
func (c *Conn) moment(x tree.Expr, now hlc.Timestamp) (hlc.Timestamp, error) {
	if f, ok := x.(*tree.Func); ok && len(f.Args) == 0 && strings.Contains(f.Name[len(f.Name)-1], "follower_read_timestamp") {
		return now.Add(-followerLag), nil
	}
	if cast, ok := x.(*tree.Cast); ok && literal(cast.X) {
		x = cast.X
	}
	text := settingText(x)
	if !literal(x) {
		d, typ, err := c.constant(c.task, x, false)
		if err != nil {
			return hlc.Timestamp{}, err
		}
		text = types.FormatText(d, typ, nil)
	}
	if ts, ok := parseHLC(text); ok {
		if ts == (hlc.Timestamp{}) {
			return ts, sqlstate.New(sqlstate.InvalidParameterValue, "AS OF SYSTEM TIME: zero timestamp is invalid").At(x.Position())
		}
		return ts, nil
	}
	f := c.settings.Format
	f.Now = now.Wall / 1000
	if d, err := types.ParseText(text, types.IntervalType, &f); err == nil {
		iv := d.(types.Interval)
		if iv == (types.Interval{}) {
			return hlc.Timestamp{}, sqlstate.New(sqlstate.InvalidParameterValue, "AS OF SYSTEM TIME: interval value '%s' too small, absolute value must be >= 1µs", text).At(x.Position())
		}
		days := int64(iv.Months)*30 + int64(iv.Days)
		return now.Add(time.Duration(days)*24*time.Hour + time.Duration(iv.Micros)*time.Microsecond), nil
	}
	d, err := types.ParseText(text, types.TimestampTZType, &f)
	if err != nil {
		return hlc.Timestamp{}, sqlstate.New(sqlstate.InvalidParameterValue, "AS OF SYSTEM TIME: value is neither timestamp, decimal, nor interval").At(x.Position())
	}
	return hlc.Timestamp{Wall: int64(d.(types.TimestampTZ)) * 1000}, nil
}

// parseHLC reads nanoseconds, with the logical part as ten digits behind the point.
func parseHLC(s string) (ts hlc.Timestamp, ok bool) {
	whole, logical, _ := strings.Cut(s, ".")
	for i, part := range []string{whole, logical} {
		n := int64(0)
		for _, d := range part {
			if d < '0' || d > '9' || n > 1<<59 {
				return ts, false
			}
			n = n*10 + int64(d-'0')
		}
		if i == 0 {
			ts.Wall = n
		} else {
			ts.Logical = int32(n)
		}
	}
	return ts, whole != ""
}
