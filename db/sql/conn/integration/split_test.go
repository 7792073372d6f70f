package integration

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/types"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// Clients of three gateways divide a table at the same keys while its ranges merge: each of them is told that the range begins there.
func TestSplitsWhileRangesMerge(t *testing.T) {
	soak.Slow(t)
	w := sqltest.New(t, 3)
	ask := func(task env.Task, n int, sql string) (string, error) {
		c, err := w.Cluster.Nodes()[n].Server().SQL().Open(task, conn.Options{})
		if err != nil {
			return "", err
		}
		defer c.Close(task)
		var out strings.Builder
		err = c.Query(task, sql, &printer{&out, nil})
		return out.String(), err
	}
	var id uint64
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		if _, err := ask(task, 0, "CREATE TABLE t (a INT PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 40)"); err != nil {
			return err
		}
		out, err := ask(task, 0, "SELECT 't'::REGCLASS::OID::INT AS id")
		fmt.Sscan(strings.Split(out, "\n")[1], &id)
		return err
	})
	running, merged := 0, 0
	for n := range 3 {
		server := w.Cluster.Nodes()[n].Server()
		for client := range 3 {
			running++
			rng := rand.New(rand.NewPCG(uint64(n), uint64(client)))
			server.Env().Go("client", func(task env.Task) {
				defer func() { running-- }()
				for range 80 {
					if client == 0 {
						at, err := row.EncodeKey(keys.IndexPrefix(id, 1), types.IntType, types.Int(rng.IntN(8)), false)
						if err != nil {
							t.Error(err)
							return
						}
						if _, err := server.DB().Batch(task, kv.Header{}, &kv.AdminMergeRequest{Key: at}); err == nil {
							merged++
						}
						continue
					}
					if _, err := ask(task, n, fmt.Sprintf("ALTER TABLE t SPLIT AT VALUES (%d)", rng.IntN(8))); err != nil {
						t.Errorf("SPLIT AT: %v", err)
						return
					}
				}
			})
		}
	}
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		for running > 0 {
			if err := task.Sleep(1e8); err != nil {
				return err
			}
		}
		return nil
	})
	if merged < 20 {
		t.Errorf("only %d merges", merged)
	}
}

// The locks of a transaction in many ranges are resolved together once it has committed: what comes next waits for none of them for long.
func TestLocksInManyRanges(t *testing.T) {
	soak.Slow(t)
	w := sqltest.New(t, 3)
	w.Do(func(task env.Task, e env.Env, _ *kv.DB) error {
		c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
		if err != nil {
			return err
		}
		defer c.Close(task)
		took := func(sql string) time.Duration {
			began := e.Mono()
			if err := c.Query(task, sql, &printer{new(strings.Builder), nil}); err != nil {
				t.Fatalf("%s: %v", sql, err)
			}
			return e.Mono() - began
		}
		took("CREATE TABLE t (a INT PRIMARY KEY, b INT, INDEX (b))")
		took("ALTER TABLE t SPLIT AT SELECT i * 150 FROM generate_series(1, 19) AS g(i)")
		took("ALTER INDEX t@t_b_idx SPLIT AT SELECT i * 5 FROM generate_series(1, 19) AS g(i)")
		wrote := took("INSERT INTO t SELECT i, i % 100 FROM generate_series(1, 3000) AS g(i)")
		if removed := took("DELETE FROM t"); removed > 4*wrote {
			t.Errorf("3000 rows are written in %v and deleted right afterwards in %v", wrote, removed)
		}
		return nil
	})
}

// A reader that meets many locks of a committed transaction resolves them concurrently, even if a
// batch may hold only one.
func TestLocksResolvedSideBySide(t *testing.T) {
	const rows = 300
	w := sqltest.Regions(t, 1, map[string]int64{"txn.resolve.batch": 1, "txn.resolve.span": 1, "txn.pipelining": 0, "txn.cleanup.delay": int64(2 * time.Second), "txn.lock_span_bytes": 1})
	w.Do(func(task env.Task, e env.Env, db *kv.DB) error {
		table := keys.TablePrefix(1000)
		const round = 65 * time.Millisecond // of consensus between two regions
		// The commit itself resolves the locks in the range of the first key.
		if _, err := db.Batch(task, kv.Header{}, &kv.AdminSplitRequest{Key: table, SplitKey: table}); err != nil {
			return err
		}
		puts := []kv.Request{&kv.PutRequest{Key: keys.TablePrefix(999), Value: []byte("v")}}
		for i := range rows {
			puts = append(puts, &kv.PutRequest{Key: fmt.Appendf(table.Clone(), "%04d", i), Value: []byte("v")})
		}
		err := db.Txn(task, func(tx *kv.TxnHandle) error {
			_, err := tx.Batch(task, kv.Header{}, puts...)
			return err
		})
		if err != nil {
			return err
		}
		began := e.Mono()
		if _, err := db.Scan(task, table, table.PrefixEnd(), 0); err != nil {
			return err
		}
		if took := e.Mono() - began; took > rows/5*round {
			t.Errorf("a scan waits %v for %d locks", took, rows)
		}
		return nil
	})
	w.ExpectProbes(rules.LocksResolvedConcurrently)
}
