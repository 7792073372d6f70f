package layertest

import (
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
)

// clone returns a deep copy.
func (m txnModel) clone() txnModel {
	c := txnModel{}
	for _, name := range m.names() {
		c[name] = m[name].clone()
	}
	return c
}

// within returns the keys of a point or span, in ascending order.
func (m txnModel) within(s keys.Span) []string {
	return slices.DeleteFunc(m.names(), func(name string) bool { return !s.ContainsKey(keys.Key(name)) })
}

// scan reads each key of s until it reaches the limit. A lock takes precedence over a later error.
func (m txnModel) scan(s keys.Span, reverse bool, ts hlc.Timestamp, l mvcc.Limit, o mvcc.ReadOptions) (rows []kv.KeyValue, resume keys.Span, out outcome) {
	names, locks, size := m.within(s), 0, int64(0)
	if out.what = "ok"; reverse {
		slices.Reverse(names)
	}
	for _, name := range names {
		v, read := m[name].read(ts, o)
		full := l.Keys > 0 && int64(len(rows)) >= l.Keys || l.Bytes > 0 && size >= l.Bytes
		switch {
		case read.what == "locked" && o.SkipLocked, read.what == "ok" && !v.Exists:
		case read.what == "stale":
			return nil, keys.Span{}, read
		case full && reverse:
			return rows, keys.Span{Key: s.Key, EndKey: keys.Key(name).Next()}, out
		case full:
			return rows, keys.Span{Key: keys.Key(name), EndKey: s.EndKey}, out
		case read.what == "ok" && o.Skips != nil && o.Skips.LockedInMemory(keys.Key(name), o.Lock):
		case read.what == "ok":
			rows = append(rows, kv.KeyValue{Key: keys.Key(name), Value: v.Bytes, Timestamp: v.Timestamp})
			size += int64(len(name) + len(v.Bytes))
		case read.what == "locked":
			out = read
			if locks += m[name].conflicts(idOf(o.Txn), o.Lock); o.MaxLocks > 0 && locks >= o.MaxLocks {
				return nil, keys.Span{}, out
			}
		case out.what == "locked":
			return nil, keys.Span{}, out
		default:
			return nil, keys.Span{}, read
		}
	}
	return rows, keys.Span{}, out
}

// deleteRange is a scan that must find nothing newer, and then a deletion of each row. After a
// failure, some of the rows may be deleted.
func (m txnModel) deleteRange(t *kv.Txn, s keys.Span, ts, local hlc.Timestamp, limit int64) (rows []kv.KeyValue, resume keys.Span, out outcome) {
	before := t.Clone()
	if before != nil {
		before.Sequence--
	}
	rows, resume, out = m.scan(s, false, ts, mvcc.Limit{Keys: limit}, mvcc.ReadOptions{Txn: before, FailOnMoreRecent: true, Lock: kv.LockExclusive})
	for i := 0; i < len(rows) && out.what == "ok"; i++ {
		out = m[string(rows[i].Key)].write(t, ts, local, &operation{kind: "delete"})
	}
	return rows, resume, out
}

// refresh refreshes each key of s. A change takes precedence over a lock.
func (m txnModel) refresh(s keys.Span, from, to hlc.Timestamp, id byte, pushed *kv.PushedTxns) outcome {
	out := outcome{what: "ok"}
	for _, name := range m.within(s) {
		if o := m[name].refresh(from, to, id, pushed); out.what == "ok" || o.what == "changed" {
			out = o
		}
	}
	return out
}
