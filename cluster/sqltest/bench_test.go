package sqltest_test

import (
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/host/cputime"
	"simulacrum/sim/env"
)

// nobody is a Sink that looks at nothing.
type nobody struct{}

func (nobody) Columns([]conn.Column) error { return nil }
func (nobody) Rows(*types.Batch) error     { return nil }
func (nobody) Done(string) error           { return nil }
func (nobody) Notice(*sqlstate.Error)      {}
func (nobody) Parameter(string, string)    {}

// BenchmarkPointSelect compares a prepared SELECT by primary key with a get of a key, outside of a transaction and in one.
func BenchmarkPointSelect(b *testing.B) {
	compare(b, "SELECT v FROM t WHERE k = $1", func(i int) []types.Datum { return []types.Datum{types.Int(i % 100)} }, []contender{
		{"get", func(t env.Task, db *kv.DB, i int) error {
			_, err := db.Get(t, benchKey(i%100))
			return err
		}},
		{"txn", func(t env.Task, db *kv.DB, i int) error {
			return db.Txn(t, func(tx *kv.TxnHandle) error {
				tx.EndWithRead()
				_, err := tx.Get(t, benchKey(i%100))
				return err
			})
		}},
	})
}

// BenchmarkIndexedInsert compares a prepared INSERT into a table with an index with a transaction of two puts.
func BenchmarkIndexedInsert(b *testing.B) {
	compare(b, "INSERT INTO t VALUES ($1, $2)", func(i int) []types.Datum { return []types.Datum{types.Int(1000 + i), types.String("value")} }, []contender{
		{"puts", func(t env.Task, db *kv.DB, i int) error {
			return db.Txn(t, func(tx *kv.TxnHandle) error {
				_, err := tx.CommitWith(t, kv.Header{}, &kv.ConditionalPutRequest{Key: benchKey(1000 + i), Value: []byte("12345678")},
					&kv.PutRequest{Key: benchKey(1<<30 + i), Value: []byte("1")})
				return err
			})
		}},
	})
}

func benchKey(i int) keys.Key { return keys.AppendUint(keys.TablePrefix(900), uint64(i)) }

// contender is what a statement is compared with.
type contender struct {
	name string
	do   func(t env.Task, db *kv.DB, i int) error
}

// compare runs a statement and its contenders in turn, some at a time, and reports the processor time of a statement in µs and
// as a multiple of each contender's.
func compare(b *testing.B, sql string, args func(i int) []types.Datum, with []contender) {
	w := sqltest.New(b, 1)
	var c *conn.Conn
	w.Do(func(t env.Task, _ env.Env, db *kv.DB) error {
		var err error
		if c, err = w.Cluster.Nodes()[0].Server().SQL().Open(t, conn.Options{}); err != nil {
			return err
		}
		if err := c.Query(t, "CREATE TABLE t (k INT PRIMARY KEY, v STRING, INDEX (v)); INSERT INTO t SELECT i, 'value' FROM generate_series(0, 99) AS g(i)", nobody{}); err != nil {
			return err
		}
		for i := range 100 {
			if _, err := db.Put(t, benchKey(i), []byte("value")); err != nil {
				return err
			}
		}
		return c.Prepare(t, "s", sql, nil)
	})
	all := append([]contender{{"sql", func(t env.Task, _ *kv.DB, i int) error { return c.Run(t, "s", args(i), nobody{}) }}}, with...)
	used := make([]time.Duration, len(all))
	const turn = 500
	b.ResetTimer()
	for first := 0; first < b.N; first += turn {
		for k := range all {
			began := cputime.Used()
			w.Do(func(t env.Task, _ env.Env, db *kv.DB) error {
				for i := first; i < min(first+turn, b.N); i++ {
					if err := all[k].do(t, db, i); err != nil {
						return err
					}
				}
				return nil
			})
			used[k] += cputime.Used() - began
		}
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(used[0].Nanoseconds())/1000/float64(b.N), "µs-sql")
	for k := 1; k < len(all); k++ {
		b.ReportMetric(float64(used[0])/float64(used[k]), "x-"+all[k].name)
	}
}
