package cluster

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// SQLSession is a client that does with SQL what a Session does with keys and values. Its keys are the rows of a
// table, which it finds by their primary key or by a secondary index, as chance will have it: an index that is not
// what the table is would show in what transactions read.
//
//	CREATE TABLE items (k BYTES PRIMARY KEY, name STRING NOT NULL, v BYTES NOT NULL, UNIQUE INDEX by_name (name) STORING (v))
type SQLSession struct {
	*Session
	conn   *client.Conn // nil: none yet
	splits [][]byte
}

var _ driver.Txns = (*SQLSession)(nil)

// WithSQL is the session as a client that speaks SQL. Ranges of both indexes begin at some of the keys of splits.
func (s *Session) WithSQL(splits [][]byte) *SQLSession {
	return &SQLSession{Session: s, splits: splits}
}

// The statements of a connection. Those with a number find rows by the primary key (0), or by the other index (1).
var sqlStatements = map[string]string{
	"get0":     "SELECT v FROM items WHERE k = $1",
	"get1":     "SELECT v FROM items@by_name WHERE name = $1",
	"scan0":    "SELECT k, v FROM items WHERE k >= $1 AND k < $2 ORDER BY k",
	"scan1":    "SELECT k, v FROM items@by_name WHERE name >= $1 AND name < $2 ORDER BY name",
	"reverse0": "SELECT k, v FROM items WHERE k >= $1 AND k < $2 ORDER BY k DESC",
	"reverse1": "SELECT k, v FROM items@by_name WHERE name >= $1 AND name < $2 ORDER BY name DESC",
	"put":      "UPSERT INTO items (k, name, v) VALUES ($1, $2, $3)",
	"puts":     "UPSERT INTO items (k, name, v) SELECT * FROM unnest($1::BYTES[], $2::STRING[], $3::BYTES[])",
	"delete":   "DELETE FROM items WHERE k = $1",
	"clear":    "DELETE FROM items WHERE k >= $1 AND k < $2",
}

const sqlTable = "CREATE TABLE IF NOT EXISTS items (k BYTES PRIMARY KEY, name STRING NOT NULL, v BYTES NOT NULL, UNIQUE INDEX by_name (name) STORING (v))"

// connect has a connection in hand that works.
func (s *SQLSession) connect(t env.Task) error {
	if s.conn != nil && !s.conn.Broken() {
		return s.makeTable(t)
	}
	c, err := s.SQL(t, conn.Options{})
	if err != nil {
		return sqlError(err)
	}
	s.conn = c
	return s.makeTable(t)
}

// items is how far the clients' SQL table is. One client makes it, and the others wait.
type items struct {
	by    *Session
	done  int // statements of ItemsSchema that have succeeded
	ready bool
}

// makeTable makes the table with its ranges, unless that is done or another client is at it.
func (s *SQLSession) makeTable(t env.Task) error {
	made := &s.client.cluster.items
	for !made.ready && made.by != nil && made.by != s.Session && made.by.env.Alive() {
		if err := t.Sleep(100 * time.Millisecond); err != nil {
			return errors.Join(driver.ErrFailed, err)
		}
	}
	if made.ready {
		return nil
	}
	made.by = s.Session
	for all := ItemsSchema(s.splits); made.done < len(all); made.done++ {
		if err := s.conn.Query(t, all[made.done], nil); err != nil {
			return sqlError(err)
		}
	}
	made.ready = true
	return nil
}

// sqlError is an error of a statement in the classes that workloads know.
func sqlError(err error) error {
	class := driver.ErrFailed
	switch sqlstate.CodeOf(err) {
	case sqlstate.StatementCompletionUnknown, client.ResolutionUnknown:
		class = driver.ErrAmbiguous
	}
	var told *driver.SQLError
	var e *sqlstate.Error
	if !errors.As(err, &told) && errors.As(err, &e) {
		err = &driver.SQLError{Code: string(e.Code), Err: err}
	}
	return errors.Join(class, err)
}

// Txn implements workloads.Txns.
func (s *SQLSession) Txn(t env.Task, o driver.TxnOptions, fn func(tx driver.Tx) error) (driver.TxnResult, error) {
	before := t.SetDeadline(s.txnDeadline(o))
	defer t.SetDeadline(before)
	var out driver.TxnResult
	if err := s.connect(t); err != nil {
		return out, err
	}
	begin := "BEGIN"
	switch o.Priority {
	case driver.LowPriority:
		begin += " PRIORITY LOW"
	case driver.HighPriority:
		begin += " PRIORITY HIGH"
	}
	if o.At != (driver.Timestamp{}) {
		begin = fmt.Sprintf("BEGIN AS OF SYSTEM TIME %d.%010d", o.At.Wall, o.At.Logical)
	}
	for {
		out.Attempts++
		x := &sqlTx{s: s, alwaysDeletes: true}
		err := s.conn.Query(t, begin, nil)
		if err == nil {
			if err = fn(x); err == nil && !x.ended {
				err = x.commit(t)
			}
		}
		if err == nil {
			at := s.conn.Commit()
			out.Commit, out.Gateway = driver.Timestamp{Wall: at.Wall, Logical: at.Logical}, s.conn.Server()
			return out, nil
		}
		var e *sqlstate.Error
		again := errors.As(err, &e) && e.Code == sqlstate.SerializationFailure
		if !s.conn.Broken() && s.conn.Status() != conn.Idle {
			if s.conn.Query(t, "ROLLBACK", nil) != nil {
				again = false
			}
		}
		if again && t.Err() == nil && !s.conn.Broken() {
			continue
		}
		if !errors.As(err, &e) { // the client's own
			return out, errors.Join(driver.ErrFailed, err)
		}
		if errors.Is(err, driver.ErrFailed) || errors.Is(err, driver.ErrAmbiguous) {
			return out, err
		}
		return out, sqlError(err)
	}
}

// sqlTx is one attempt of a transaction.
type sqlTx struct {
	s      *SQLSession
	ended  bool
	points int

	alwaysDeletes bool // see delete
}

var _ driver.Tx = (*sqlTx)(nil)

func (x *sqlTx) commit(t env.Task) error {
	x.ended = true
	return x.s.conn.Query(t, "COMMIT", nil)
}

// run runs one of the statements, which the connection prepares when it first needs it.
func (x *sqlTx) run(t env.Task, name string, args ...types.Datum) ([][]types.Datum, int64, error) {
	c := x.s.conn
	if !c.Prepared(name) {
		if err := c.Prepare(t, name, sqlStatements[name]); err != nil {
			return nil, 0, err
		}
	}
	var r client.Result
	if err := c.Run(t, name, &r, args...); err != nil {
		return nil, 0, err
	}
	return r.Values, changed(r.Tags), nil
}

// find runs a statement by one index or the other, whose first column has these values.
func (x *sqlTx) find(t env.Task, name string, keys ...[]byte) ([][]types.Datum, error) {
	index := x.s.env.Rand("sql index").IntN(2)
	args := make([]types.Datum, len(keys))
	for i, k := range keys {
		if args[i] = types.Bytes(k); index == 1 {
			args[i] = nameOf(k)
		}
	}
	rows, _, err := x.run(t, name+strconv.Itoa(index), args...)
	return rows, err
}

func nameOf(k []byte) types.Datum { return types.String(hex.EncodeToString(k)) }

func (x *sqlTx) get(t env.Task, k []byte) ([]byte, error) {
	rows, err := x.find(t, "get", k)
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	return []byte(rows[0][0].(types.Bytes)), nil
}

func (x *sqlTx) put(t env.Task, k, v []byte) error {
	if v == nil {
		return x.delete(t, k)
	}
	_, _, err := x.run(t, "put", types.Bytes(k), nameOf(k), types.Bytes(v))
	return err
}

// runOps runs operations in order, up to the first error.
func (x *sqlTx) runOps(t env.Task, ops []driver.Op) ([]driver.OpResult, error) {
	out := make([]driver.OpResult, len(ops))
	for i := 0; i < len(ops); i++ {
		var err error
		if n := puts(ops[i:]); n > 1 {
			if err := x.putAll(t, ops[i:i+n]); err != nil {
				return nil, err
			}
			i += n - 1
			continue
		}
		if out[i], err = x.one(t, i, &ops[i]); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// puts is how many operations at the front write different keys, so that one statement can.
func puts(ops []driver.Op) int {
	for i := range ops {
		if ops[i].Kind != driver.Put {
			return i
		}
		for j := range i {
			if bytes.Equal(ops[j].Key, ops[i].Key) {
				return i
			}
		}
	}
	return len(ops)
}

func (x *sqlTx) putAll(t env.Task, ops []driver.Op) error {
	k, name, v := types.NewArray(types.BytesType, nil), types.NewArray(types.StringType, nil), types.NewArray(types.BytesType, nil)
	for i := range ops {
		k.Items = append(k.Items, types.Bytes(ops[i].Key))
		name.Items = append(name.Items, nameOf(ops[i].Key))
		v.Items = append(v.Items, types.Bytes(nonNil(ops[i].Value)))
	}
	_, _, err := x.run(t, "puts", k, name, v)
	return err
}

func (x *sqlTx) one(t env.Task, i int, o *driver.Op) (out driver.OpResult, err error) {
	switch o.Kind {
	case driver.Get:
		out.Value, err = x.get(t, o.Key)
	case driver.Put:
		err = x.put(t, o.Key, nonNil(o.Value))
	case driver.Delete:
		err = x.put(t, o.Key, nil)
	case driver.CPut, driver.InitPut:
		had, gerr := x.get(t, o.Key)
		if gerr != nil {
			return out, gerr
		}
		met := (had == nil) == (o.Expect == nil) && bytes.Equal(had, o.Expect)
		if o.Kind == driver.InitPut {
			met = had == nil || bytes.Equal(had, o.Value)
		}
		if !met {
			return out, &driver.ConditionError{Index: i, Actual: had}
		}
		err = x.put(t, o.Key, o.Value)
	case driver.Increment:
		had, gerr := x.get(t, o.Key)
		if gerr != nil {
			return out, gerr
		}
		n, _ := strconv.ParseInt(string(had), 10, 64)
		out.Int = n + o.Delta
		err = x.put(t, o.Key, strconv.AppendInt(nil, out.Int, 10))
	case driver.DeleteRange:
		_, out.Int, err = x.run(t, "clear", types.Bytes(o.Key), types.Bytes(o.End))
	case driver.Scan, driver.ReverseScan:
		name := "scan"
		if o.Kind == driver.ReverseScan {
			name = "reverse"
		}
		rows, serr := x.find(t, name, o.Key, o.End)
		if serr != nil {
			return out, serr
		}
		for _, r := range rows {
			if out.More = o.Limit > 0 && int64(len(out.Rows)) == o.Limit; out.More {
				break
			}
			out.Rows = append(out.Rows, driver.Row{Key: []byte(r[0].(types.Bytes)), Value: []byte(r[1].(types.Bytes))})
		}
	}
	return out, err
}

// Commit implements workloads.Tx.
func (x *sqlTx) Commit(t env.Task, ops ...driver.Op) ([]driver.OpResult, error) {
	out, err := x.Do(t, ops...)
	if err == nil {
		err = x.commit(t)
	}
	return out, err
}

// Savepoint implements workloads.Tx.
func (x *sqlTx) Savepoint(t env.Task) (driver.Savepoint, error) {
	x.points++
	name := fmt.Sprintf("s%d", x.points)
	return name, x.s.conn.Query(t, "SAVEPOINT "+name, nil)
}

// RollbackTo implements workloads.Tx.
func (x *sqlTx) RollbackTo(t env.Task, s driver.Savepoint) error {
	return x.s.conn.Query(t, fmt.Sprintf("ROLLBACK TO SAVEPOINT %s", s), nil)
}

// Fix implements workloads.Tx.
func (x *sqlTx) Fix(t env.Task) (driver.Timestamp, error) {
	var r client.Result
	if err := x.s.conn.Query(t, "SELECT cluster_logical_timestamp()::STRING", &r); err != nil {
		return driver.Timestamp{}, err
	}
	wall, logical, _ := strings.Cut(string(r.Values[0][0].(types.String)), ".")
	at, err := strconv.ParseInt(wall, 10, 64)
	n, also := strconv.ParseInt(logical, 10, 32)
	return driver.Timestamp{Wall: at, Logical: int32(n)}, errors.Join(err, also)
}

// itemsTable is how the table is stored: the first that the cluster makes.
func itemsTable() *catalog.Table {
	return &catalog.Table{
		Header: catalog.Header{ID: schema.FirstID, Name: "items"},
		Columns: []catalog.Column{
			{ID: 1, Name: "k", Type: types.BytesType, State: catalog.Public}, {ID: 2, Name: "name", Type: types.StringType, State: catalog.Public},
			{ID: 3, Name: "v", Type: types.BytesType, State: catalog.Public},
		},
		Indexes: []catalog.Index{{ID: 1, Name: "primary", Unique: true, Columns: []catalog.IndexColumn{{Column: 1}}, State: catalog.Public}},
	}
}

// Items reads the rows of an SQLSession's table out of the database's keys and values.
type Items struct {
	index *row.Index
	key   *row.Decoder
	value *row.Decoder
	vecs  []*types.Vec
}

// NewItems returns a reader.
func NewItems() *Items {
	t := itemsTable()
	x, err := row.NewIndex(t, &t.Indexes[0])
	if err != nil {
		panic(err) // of a constant
	}
	i := &Items{index: x, vecs: []*types.Vec{types.NewVec(types.BytesType, 1)}}
	i.key, _ = x.Decoder([]catalog.ColumnID{1})
	i.value, _ = x.Decoder([]catalog.ColumnID{3})
	return i
}

// Key is the client's key of a row; nil if k is none.
func (i *Items) Key(k keys.Key) []byte {
	if !i.index.Span().ContainsKey(k) {
		return nil
	}
	i.vecs[0].Reset()
	if i.key.Row(k, row.NoColumns(), i.vecs) != nil {
		return nil
	}
	return []byte(i.vecs[0].Text[0])
}

// Value is the client's value of a row, whose key in the database is k.
func (i *Items) Value(k keys.Key, value []byte) ([]byte, error) {
	i.vecs[0].Reset()
	if err := i.value.Row(k, value, i.vecs); err != nil {
		return nil, err
	}
	return []byte(i.vecs[0].Text[0]), nil
}
