package sqltest_test

import (
	"bytes"
	"fmt"
	"io"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/internal/host/cputime"
	"simulacrum/sim/env"
)

// loader is a Sink that has data for COPY.
type loader struct {
	nobody
	data []byte
}

func (l *loader) CopyIn(int, bool) (io.Reader, error) { return bytes.NewReader(l.data), nil }
func (l *loader) CopyOut(int, bool) error             { return nil }
func (l *loader) CopyData([]byte) error               { return nil }
func (l *loader) CopyEnd() error                      { return nil }

// BenchmarkBulk does what pgbench -i does, on three nodes, with b.N rows: COPY into a table without a primary key, then ALTER TABLE ... ADD
// PRIMARY KEY. The metrics are processor time a row of each.
func BenchmarkBulk(b *testing.B) {
	w := sqltest.New(b, 3)
	var rows bytes.Buffer
	for i := range b.N {
		fmt.Fprintf(&rows, "%d\t%d\t0\t%s\n", i+1, i%100_000+1, "                                                                                    ")
	}
	var copied, altered time.Duration
	w.Do(func(t env.Task, _ env.Env, _ *kv.DB) error {
		c, err := w.Cluster.Nodes()[0].Server().SQL().Open(t, conn.Options{})
		if err != nil {
			return err
		}
		if err := c.Query(t, "CREATE TABLE accounts (aid INT NOT NULL, bid INT, abalance INT, filler CHAR(84))", nobody{}); err != nil {
			return err
		}
		began := cputime.Used()
		for _, sql := range []string{"BEGIN", "TRUNCATE accounts", "COPY accounts FROM STDIN", "COMMIT"} {
			if err := c.Query(t, sql, &loader{data: rows.Bytes()}); err != nil {
				return err
			}
		}
		copied = cputime.Used() - began
		err = c.Query(t, "ALTER TABLE accounts ADD PRIMARY KEY (aid)", nobody{})
		altered = cputime.Used() - began - copied
		return err
	})
	b.ReportMetric(float64(copied.Nanoseconds())/1000/float64(b.N), "µs-copy/row")
	b.ReportMetric(float64(altered.Nanoseconds())/1000/float64(b.N), "µs-alter/row")
	b.ReportMetric(0, "ns/op")
}
