package sqltest_test

import (
	"os"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/internal/host/cputime"
	"simulacrum/sim/env"
)

// BenchmarkScan scans, filters and aggregates a table of 100,000 rows, on one node: a row an operation, b.N rounded up to whole tables. MB is
// what the program's memory grows by at most meanwhile.
func BenchmarkScan(b *testing.B) {
	const rows = 100_000
	w := sqltest.New(b, 1)
	var used time.Duration
	scans := (b.N + rows - 1) / rows
	w.Do(func(t env.Task, _ env.Env, _ *kv.DB) error {
		c, err := w.Cluster.Nodes()[0].Server().SQL().Open(t, conn.Options{})
		if err != nil {
			return err
		}
		if err := c.Query(t, "CREATE TABLE t (a INT PRIMARY KEY, b INT, c INT); INSERT INTO t SELECT i, i % 10, i * 7 FROM generate_series(1, 100000) AS g(i)", nobody{}); err != nil {
			return err
		}
		if err := t.Sleep(10 * time.Second); err != nil { // the locks of the INSERT are resolved
			return err
		}
		runtime.GC()
		os.WriteFile("/proc/self/clear_refs", []byte("5"), 0) // the peak begins anew
		memory := status("VmRSS")
		b.ResetTimer()
		began := cputime.Used()
		for range scans {
			if err := c.Query(t, "SELECT b, count(*), sum(a), max(c) FROM t WHERE a > 1000 AND b <> 3 GROUP BY b", nobody{}); err != nil {
				return err
			}
		}
		b.ReportMetric(status("VmHWM")-memory, "MB")
		used = cputime.Used() - began
		return nil
	})
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(scans)*rows/used.Seconds(), "rows/cpu-s")
}

// status is a line of /proc/self/status, in MB; 0 where there is none.
func status(name string) float64 {
	text, _ := os.ReadFile("/proc/self/status")
	for line := range strings.Lines(string(text)) {
		if f := strings.Fields(line); len(f) == 3 && f[0] == name+":" {
			kb, _ := strconv.ParseFloat(f[1], 64)
			return kb / 1000
		}
	}
	return 0
}
