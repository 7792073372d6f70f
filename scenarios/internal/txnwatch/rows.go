package txnwatch

import (
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/rowtext"
	"simulacrum/db/sql/schema"
	"simulacrum/internal/app/txnlog"
)

// writer is the statement of a write, and the value that it has stored.
type writer struct{ statement, value string }

// valueOf returns the value that a request writes, or "" if that is unknown.
func valueOf(q kv.Request) string {
	switch q := q.(type) {
	case *kv.PutRequest:
		return string(q.Value)
	case *kv.ConditionalPutRequest:
		return string(q.Value)
	}
	return ""
}

// readValue is a value that a transaction has read before it wrote that key.
type readValue struct {
	key   string
	value []byte
}

// maxReadValues bounds the memory that a large scan keeps alive until its transaction ends.
const maxReadValues = 100_000

// WrittenRows returns the rows that a counted transaction has written, with their old and new values.
func (x *Txn) WrittenRows(namer *txnlog.Namer) map[string]txnlog.Row {
	absent := map[string]bool{}
	for _, read := range x.Reads {
		for _, r := range read.Rows {
			if r.Absent {
				absent[r.Key] = true
			}
		}
	}
	rows, tables := map[string]txnlog.Row{}, map[string]*txnlog.Table{}
	for i, w := range x.Writes {
		key := keys.Key(w.Key)
		if w.Undone || !x.recorder.isRowKey(key) {
			continue
		}
		if w.Delete && rows[w.Key].Write == txnlog.Inserted { // the row has existed only within the transaction
			delete(rows, w.Key)
			continue
		}
		id := string(keys.IndexOf(key))
		if tables[id] == nil {
			tables[id] = newTable(id, x.recorder.TableOf(x.Gateway, key))
		}
		write := txnlog.Deleted
		if !w.Delete {
			write = namer.WriteOf(x.writers[i].statement, absent[w.Key])
		}
		rows[w.Key] = txnlog.Row{Table: tables[id], Write: max(write, rows[w.Key].Write), After: x.writers[i].value}
	}
	// The last read of a row applies, since a statement reads it again after it has waited for a lock.
	for _, read := range x.readValues {
		if r, written := rows[read.key]; written {
			r.Before = string(read.value)
			rows[read.key] = r
		}
	}
	return rows
}

// newTable returns a table that decodes its rows with a descriptor. That is nil for a table which the
// transaction itself has created.
func newTable(id string, descriptor *catalog.Table) *txnlog.Table {
	if descriptor == nil {
		return &txnlog.Table{ID: id, Decode: func(_, _ string) []string { return nil }}
	}
	return &txnlog.Table{ID: id, Name: descriptor.Name, Decode: func(key, stored string) []string { return decode(descriptor, key, stored) }}
}

// decode implements txnlog.Table.Decode.
func decode(t *catalog.Table, key, stored string) (texts []string) {
	values, err := rowtext.Decode(t, []byte(key), []byte(stored))
	if err != nil {
		return nil
	}
	for _, v := range values {
		text := v.Text
		if !v.IsNull {
			text = "'" + text + "'"
		}
		texts = append(texts, text)
	}
	return texts
}

// descriptors is the span of the schema's objects.
var descriptors = schema.DescriptorRecords()

// KeptSchema reports whether the open transaction is known to have written no descriptor.
func (f *Follower) KeptSchema() bool { return f.txn != nil && !f.txn.changedSchema }
